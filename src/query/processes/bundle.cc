#include "query/processes/bundle.h"

#include <fmt/format.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/history/revision.h"

namespace quorate::query {
namespace {

std::string_view BundleSignature(git::ObjectFormat format) {
  return format == git::ObjectFormat::kSha1 ? "# v2 git bundle\n"
                                            : "# v3 git bundle\n@object-format=sha256\n";
}

// Passes short lines on in large pieces.
class HeaderWriter {
 public:
  HeaderWriter(git::ObjectFormat format, const Sink& sink)
      : sink_(sink), pending_(BundleSignature(format)) {}

  Status Add(std::string_view mark, const ObjectId& id, std::string_view name) {
    constexpr std::size_t kPieceBytes = 64 << 10;
    pending_ += fmt::format("{}{} {}\n", mark, id.ToHex(), name);
    return pending_.size() >= kPieceBytes ? sink_(std::exchange(pending_, {})) : Ok();
  }
  Status Finish() { return sink_(pending_ + "\n"); }

 private:
  const Sink& sink_;
  std::string pending_;
};

Status ForEachRefAndHead(Repo& repo, const Visit<Ref>& visit) {
  QUORATE_TRY(repo.host().ForEachRef("refs/", "", [&](const Ref& ref) -> Status {
    QUORATE_TRY(repo.Step());
    return visit(ref);
  }));
  const std::optional<Ref> head = QUORATE_TRY(repo.host().FindRef("HEAD"));
  return head ? visit(*head) : Ok();
}

Status WriteBundlePack(Repo& repo, std::function<Status(const Sink&)> tips, const Sink& sink) {
  return repo.RunGit({.arguments = {"pack-objects", "--revs", "--thin", "--delta-base-offset",
                                    "--quiet", "--stdout"},
                      .feed = std::move(tips),
                      .is_download = true},
                     sink);
}

}  // namespace

Result<bool> WriteWholeBundle(Repo& repo, const Sink& sink) {
  HeaderWriter header(repo.format(), sink);
  bool has_refs = false;
  QUORATE_TRY(ForEachRefAndHead(repo, [&](const Ref& ref) {
    has_refs = true;
    return header.Add("", ref.id, ref.name);
  }));
  if (!has_refs) {
    return false;
  }
  QUORATE_TRY(header.Finish());
  const auto tips = [&repo](const Sink& input) {
    return ForEachRefAndHead(repo,
                             [&input](const Ref& ref) { return input(ref.id.ToHex() + "\n"); });
  };
  QUORATE_TRY(WriteBundlePack(repo, tips, sink));
  return true;
}

void PartialBundle::AddName(const Ref& ref) {
  constexpr std::size_t kBytesPerRef = 128;
  bytes_ += kBytesPerRef + ref.name.size();
  refs_.emplace(ref.name, ref.id);
}

// The limit has room for a million references that are named after ids of SHA-256, and as many exclusions.
Status PartialBundle::CheckSize() {
  constexpr std::size_t kBytesMax = 288 << 20;
  return bytes_ > kBytesMax ? Error(Code::kResourceExhausted, "the bundle has too many revisions")
                            : repo_.Step();
}

Status PartialBundle::AddAll() {
  return ForEachRefAndHead(repo_, [this](const Ref& ref) {
    included_.push_back(ref.id);
    bytes_ += sizeof(ObjectId);
    AddName(ref);
    return CheckSize();
  });
}

Status PartialBundle::Add(std::string_view revision) {
  const Result<RevisionSet> set = ParseRevisions(repo_, {std::string(revision)});
  if (!set) {
    return IsUnknownRevision(set.error()) ? repo_.Step() : set.error();
  }
  for (const Tip& tip : set->tips) {
    (tip.excluded ? excluded_ : included_).push_back(tip.id);
    bytes_ += sizeof(ObjectId);
  }
  if (revision.starts_with('^')) {
    return CheckSize();
  }
  // Of a range, the bundle names the end.
  const std::size_t dots = revision.rfind("..");
  if (const std::optional<Ref> ref = QUORATE_TRY(FindRefNamed(
          repo_, dots == std::string_view::npos ? revision : revision.substr(dots + 2)))) {
    AddName(*ref);
  }
  return CheckSize();
}

Status PartialBundle::FeedTips(const Sink& input) const {
  for (const ObjectId& id : included_) {
    QUORATE_TRY(input(id.ToHex() + "\n"));
  }
  for (const ObjectId& id : excluded_) {
    QUORATE_TRY(input("^" + id.ToHex() + "\n"));
  }
  return Ok();
}

// Removes the references whose objects the pack will lack. Returns the commits on which the pack builds.
Result<std::vector<ObjectId>> PartialBundle::ApplyExclusions() {
  std::set<ObjectId> left_out(excluded_.begin(), excluded_.end());
  for (const auto& ref : refs_) {
    QUORATE_TRY(repo_.Step());
    if (!left_out.contains(ref.second) &&
        QUORATE_TRY(repo_.ReadInfo(ref.second)).type == ObjectType::kCommit) {
      left_out.insert(ref.second);
    }
  }
  std::vector<ObjectId> prerequisites;
  const auto on_commit = [&](std::string_view line) -> Status {
    const bool is_boundary = line.starts_with('-');
    const std::optional<ObjectId> id =
        ObjectId::FromHex(repo_.format(), line.substr(is_boundary ? 1 : 0));
    if (!id) {
      return Error(Code::kInternal, "git rev-list wrote an unknown line");
    }
    if (is_boundary) {
      prerequisites.push_back(*id);
    } else {
      left_out.erase(*id);
    }
    return Ok();
  };
  QUORATE_TRY(repo_.RunGit({.arguments = {"rev-list", "--boundary", "--stdin"},
                            .feed = [this](const Sink& input) { return FeedTips(input); },
                            .is_download = true},
                           RecordSplitter('\n', on_commit)));
  std::erase_if(refs_, [&left_out](const auto& ref) { return left_out.contains(ref.second); });
  return prerequisites;
}

Result<bool> PartialBundle::Write(const Sink& sink) {
  const std::vector<ObjectId> prerequisites =
      excluded_.empty() ? std::vector<ObjectId>() : QUORATE_TRY(ApplyExclusions());
  HeaderWriter header(repo_.format(), sink);
  for (const ObjectId& id : prerequisites) {
    QUORATE_TRY(header.Add("-", id, ""));
  }
  for (const auto& [name, id] : refs_) {
    QUORATE_TRY(header.Add("", id, name));
  }
  QUORATE_TRY(header.Finish());
  if (refs_.empty()) {
    return false;
  }
  QUORATE_TRY(WriteBundlePack(
      repo_, [this](const Sink& input) { return FeedTips(input); }, sink));
  return true;
}

}  // namespace quorate::query
