#include "service/import/pack_request.h"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "git/object/parsed_object.h"

namespace quorate::service {
namespace {

// The gaps grow with the distance. A source that has branched off N commits ago sends about N/16 known commits again.
Status SampleHistory(query::Repo& repo, git::ObjectId commit, std::set<git::ObjectId>& haves) {
  constexpr std::size_t kDistanceMax = 50'000;
  for (std::size_t distance = 0, next = 0; distance < kDistanceMax; ++distance) {
    if (distance == next) {
      haves.insert(commit);
      next += 1 + distance / 16;
    }
    const git::CommitLinks links = QUORATE_TRY(repo.ReadLinks(commit));
    if (links.parents.empty()) {
      break;
    }
    commit = links.parents.front();
    QUORATE_TRY(repo.Step());
  }
  haves.insert(commit);
  return Ok();
}

Result<std::set<git::ObjectId>> ChooseHaves(query::Repo& repo) {
  constexpr std::size_t kBranchesMax = 10'000;
  std::set<git::ObjectId> haves;
  QUORATE_TRY(query::UntilEnough(
      repo.host().ForEachRef("refs/heads/", "", [&](const query::Ref& ref) -> Status {
        haves.insert(ref.id);
        return haves.size() < kBranchesMax ? repo.Step() : query::Enough();
      })));
  const std::optional<query::Ref> head = QUORATE_TRY(repo.host().FindRef("HEAD"));
  const std::optional<git::ObjectId> commit =
      head ? QUORATE_TRY(repo.Peel(head->id, git::ObjectType::kCommit)) : std::nullopt;
  QUORATE_TRY(commit ? SampleHistory(repo, *commit, haves) : Ok());
  return haves;
}

Error ReportedBySource(std::string_view message) {
  return {Code::kInternal,
          "the source cannot send its objects: " + std::string(git::WithoutNewline(message))};
}

}  // namespace

Result<std::string> WritePackRequest(const std::vector<git::ObjectId>& wants, query::Repo& target) {
  std::string request;
  git::AppendPacket(request, "command=fetch\n");
  git::AppendPacket(request, target.format() == git::ObjectFormat::kSha256
                                 ? "object-format=sha256\n"
                                 : "object-format=sha1\n");
  git::AppendDelimiter(request);
  for (const std::string_view option : {"thin-pack\n", "ofs-delta\n", "no-progress\n"}) {
    git::AppendPacket(request, option);
  }
  for (const git::ObjectId& want : wants) {
    git::AppendPacket(request, "want " + want.ToHex() + "\n");
  }
  for (const git::ObjectId& have : QUORATE_TRY(ChooseHaves(target))) {
    git::AppendPacket(request, "have " + have.ToHex() + "\n");
  }
  git::AppendPacket(request, "done\n");
  git::AppendFlush(request);
  return request;
}

Status PackAnswer::Feed(std::string_view bytes) {
  while (!bytes.empty() && !is_complete_) {
    const std::optional<git::Packet> packet = QUORATE_TRY(packets_.Next(bytes));
    QUORATE_TRY(packet ? Take(*packet) : Ok());
  }
  return Ok();
}

Status PackAnswer::Take(const git::Packet& packet) {
  std::string_view payload = packet.payload;
  if (git::TakePrefix(payload, "ERR ") || (in_pack_ && git::TakePrefix(payload, "\3"))) {
    return ReportedBySource(payload);
  }
  if (!in_pack_) {
    in_pack_ = git::WithoutNewline(payload) == "packfile";
    return Ok();
  }
  is_complete_ = packet.kind == git::Packet::Kind::kFlush;
  return git::TakePrefix(payload, "\1") && !payload.empty() ? pack_(payload) : Ok();
}

}  // namespace quorate::service
