#include "service/commands/import_bundle.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/bundle_header.h"
#include "git/repository_settings.h"
#include "service/authorize.h"
#include "service/commands/move_refs.h"
#include "service/process_limiter.h"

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

Result<RefPlan> PlanOf(query::Repo& repo, const git::BundleHeader& header, bool moves_head) {
  for (const git::ObjectId& id : header.prerequisites) {
    if (!QUORATE_TRY(repo.FindInfo(id))) {
      return Error(Code::kInvalidArgument, "the bundle needs the commit " + id.ToHex());
    }
  }
  RefPlan plan{.head = moves_head ? QUORATE_TRY(GuessHead(repo, header)) : std::nullopt};
  for (const auto& [name, id] :
       std::map<std::string, git::ObjectId>(header.refs.begin(), header.refs.end())) {
    if (name.starts_with("refs/")) {
      plan.moves.push_back({.name = name, .value = id});
    }
  }
  return plan;
}

}  // namespace

Status ImportBundle(Worker& worker, const RequestContext& context,
                    const RepositoryHandle& repository, const ReadMore& read, bool moves_head) {
  const Services& services = worker.services();
  QUORATE_TRY(
      Authorize(services.deps.node.access(), context, Action::kConfigure, repository->name()));
  QUORATE_TRY(services.deps.node.CheckWritable(*repository));
  git::BundleHeaderParser parser(repository->format());
  std::string_view piece;
  while (!parser.complete()) {
    piece = QUORATE_TRY(read());
    QUORATE_TRY(piece.empty() ? Error(Code::kInvalidArgument, "the bundle ends within its header")
                              : parser.Feed(piece));
  }
  // The pack may build on the objects of earlier writes.
  QUORATE_TRY(worker.CurrentSnapshot(repository->transactions()));
  git::RepositorySettings lenient;
  lenient.receive_fsck_objects = false;
  const std::unique_ptr<git::PackReceiver> receiver =
      repository->objects().NewReceiver(worker.cancelled(), git::FsckRulesOf(lenient));
  std::optional<ProcessLimiter::Permit> permit(
      QUORATE_TRY(worker.pauser().Await<Result<ProcessLimiter::Permit>>(
          [&] { return services.indexers.Acquire(worker.client(), worker.cancelled()); })));
  do {
    QUORATE_TRY(receiver->Write(piece));
    piece = QUORATE_TRY(read());
  } while (!piece.empty());
  NewObjects objects{.receiver = *receiver, .pack = QUORATE_TRY(receiver->Finish())};
  permit.reset();
  return MoveRefs(
      worker, context, repository,
      [&](query::Repo& repo) { return PlanOf(repo, parser.header(), moves_head); }, &objects);
}

}  // namespace quorate::service
