#include "service/commands/import_bundle.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/pack/bundle_header.h"
#include "service/commands/move_refs.h"
#include "service/import/import_pack.h"

namespace quorate::service {
namespace {

Result<std::optional<std::string>> GuessHead(query::Repo& repo, const git::BundleHeader& header) {
  const auto head =
      std::ranges::find(header.refs, "HEAD", &std::pair<std::string, git::ObjectId>::first);
  if (head == header.refs.end()) {
    return std::optional<std::string>();
  }
  std::map<std::string, git::ObjectId> branches(header.refs.begin(), header.refs.end());
  QUORATE_TRY(repo.host().ForEachRef("refs/heads/", "", [&](const query::Ref& ref) {
    if (ref.id == head->second) {
      branches.emplace(ref.name, ref.id);
    }
    return Ok();
  }));
  std::erase_if(branches, [&head](const auto& ref) {
    return !ref.first.starts_with("refs/heads/") || ref.second != head->second;
  });
  for (const char* const usual : {"refs/heads/main", "refs/heads/master"}) {
    if (branches.contains(usual)) {
      return std::optional<std::string>(usual);
    }
  }
  if (branches.empty()) {
    return Error(Code::kInvalidArgument, "no branch has the value of the bundle's HEAD");
  }
  return std::optional(branches.begin()->first);
}

// Whether one of `refs` is a folder of `name`, or is below it.
bool CollidesWithBundle(const std::string& name, const std::map<std::string, git::ObjectId>& refs) {
  for (std::size_t end = name.find('/', name.find('/') + 1); end != std::string::npos;
       end = name.find('/', end + 1)) {
    if (refs.contains(name.substr(0, end))) {
      return true;
    }
  }
  const auto below = refs.lower_bound(name + '/');
  return below != refs.end() && below->first.starts_with(name + '/');
}

Result<RefPlan> PlanOf(query::Repo& repo, const git::BundleHeader& header, bool moves_head) {
  for (const git::ObjectId& id : header.prerequisites) {
    if (!QUORATE_TRY(repo.FindInfo(id))) {
      return Error(Code::kInvalidArgument, "the bundle needs the commit " + id.ToHex());
    }
  }
  RefPlan plan{.head = moves_head ? QUORATE_TRY(GuessHead(repo, header)) : std::nullopt};
  const std::map<std::string, git::ObjectId> refs(header.refs.begin(), header.refs.end());
  // A bundle records no deletion, so the branch "a" of one backup would block "a/b" of the next.
  const auto make_room = [&](const query::Ref& ref) {
    if (!refs.contains(ref.name) && CollidesWithBundle(ref.name, refs)) {
      plan.moves.push_back({.name = ref.name, .value = repo.zero()});
    }
    return repo.Step();
  };
  QUORATE_TRY(refs.empty() ? Ok() : repo.host().ForEachRef("refs/", "", make_room));
  for (const auto& [name, id] : refs) {
    if (name.starts_with("refs/")) {
      plan.moves.push_back({.name = name, .value = id});
    }
  }
  return plan;
}

}  // namespace

Status ImportBundle(Worker& worker, const RequestContext& context,
                    const RepositoryHandle& repository, const ReadMore& read, bool moves_head) {
  git::BundleHeaderParser parser(repository->format());
  const auto send = [&](const query::Sink& pack) -> Status {
    std::string_view piece;
    while (!parser.complete()) {
      piece = QUORATE_TRY(read());
      QUORATE_TRY(piece.empty() ? Error(Code::kInvalidArgument, "the bundle ends within its header")
                                : parser.Feed(piece));
    }
    piece = piece.empty() ? QUORATE_TRY(read()) : piece;
    if (piece.empty()) {  // An incremental backup without changes is only a header.
      return parser.header().refs.empty()
                 ? Ok()
                 : Error(Code::kInvalidArgument, "the bundle is cut off after its header");
    }
    do {
      QUORATE_TRY(pack(piece));
      piece = QUORATE_TRY(read());
    } while (!piece.empty());
    return Ok();
  };
  return ImportPack(worker, context, repository, send,
                    [&](query::Repo& repo) { return PlanOf(repo, parser.header(), moves_head); });
}

}  // namespace quorate::service
