#include "service/commands/fork.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "access/prefix_rules.h"
#include "archive/restore/restore.h"
#include "query/common/repo.h"
#include "service/authorize.h"
#include "service/commands/name_preparation.h"
#include "service/commands/name_reuse.h"
#include "service/commands/repeated_creation.h"
#include "service/push/commit_rules.h"
#include "service/push/protections.h"
#include "service/push/pusher.h"
#include "service/repository_settings.h"
#include "txn/blocking.h"

namespace quorate::service {
namespace {

struct CopiedRefs {
  git::PushRequest request;
  std::vector<std::optional<git::ObjectId>> peeled;
  std::optional<txn::RefValue> head;  // Nothing: the fork keeps the HEAD with which it was created.
};

// What a clone has: branches, tags and a detached HEAD, but for those that are hidden.
Result<CopiedRefs> ReadRefs(const txn::Snapshot& snapshot, const cluster::Repository& origin,
                            const ForkChoices& choices) {
  const std::string& branch = choices.branch;
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(snapshot, origin.id()));
  QUORATE_TRY(CheckNotImporting(*settings));
  QUORATE_TRY(archive::CheckIsRestored(snapshot, origin.name()));
  CopiedRefs refs;
  if (choices.start) {
    return refs;
  }
  const auto add = [&](const txn::Ref& ref) {
    if (!settings->hidden_from_fetches.Hides(ref.name) && (branch.empty() || ref.name == branch)) {
      refs.request.commands.push_back({.old_id = git::ObjectId::Zero(origin.format()),
                                       .new_id = ref.value.id,
                                       .ref = ref.name});
      refs.peeled.push_back(ref.value.peeled);
    }
    return true;
  };
  QUORATE_TRY(snapshot.ForEachRef(origin.id(), "refs/heads/", add));
  QUORATE_TRY(snapshot.ForEachRef(origin.id(), "refs/tags/", add));
  if (!branch.empty()) {
    refs.head = txn::RefValue{.id = {}, .peeled = std::nullopt, .symref = branch};
    return refs.peeled.empty() ? Result<CopiedRefs>(query::UnknownRevision(branch))
                               : std::move(refs);
  }
  const auto info = QUORATE_TRY(snapshot.FindRepository(origin.id()));
  if (info && info->head.symref.empty() && !settings->hidden_from_fetches.Hides("HEAD")) {
    refs.head = info->head;
    // Rules and scripts check its commit like the tip of a reference.
    if (std::ranges::count(refs.request.commands, info->head.id, &git::PushCommand::new_id) == 0) {
      add({.name = "HEAD", .value = info->head});
    }
  }
  return refs;
}

Status AddStart(txn::Transaction& transaction, cluster::Repository& fork, const ForkStart& start,
                CopiedRefs& refs) {
  if (start.pack.empty() && !QUORATE_TRY(fork.objects().Contains(start.commit))) {
    return Error(Code::kConflict, fmt::format("{} has just been removed", start.commit.ToHex()));
  }
  const std::optional<txn::RefValue> head = QUORATE_TRY(transaction.FindHead(fork.id()));
  QUORATE_CHECK(head.has_value());  // A new repository has a symbolic one.
  refs.request.commands.push_back(
      {.old_id = git::ObjectId::Zero(fork.format()), .new_id = start.commit, .ref = head->symref});
  refs.peeled.emplace_back();
  return Ok();
}

// The rules of the new name's prefixes judge a fork like a first push. Commits and names of branches are not new to a prefix
// that also covers the origin, unless the fork begins with a new commit in `pack`.
Status ValidateByPrefixes(const access::AccessTable& table, const std::string& origin,
                          cluster::Repository& fork, const git::PushRequest& request,
                          const Push::Pusher& pusher, objects::PackReceiver* pack) {
  access::InheritedRules inherited = table.RulesOf(fork.name());
  if (inherited.empty()) {
    return Ok();
  }
  const std::vector<git::RefProtection> own;
  const Protections protections(own, inherited);
  const access::InheritedRules of_origin =
      pack == nullptr ? table.RulesOf(origin) : access::InheritedRules();
  std::erase_if(inherited,
                [&of_origin](const auto& one) { return std::ranges::count(of_origin, one) > 0; });
  CommitRules rules(std::move(inherited), {.table = &table, .is_pusher_among = pusher.is_among},
                    fork.objects(), pack);
  const auto refuse = [&fork](std::string_view what, const std::string& why) {
    return Error(Code::kPermissionDenied, fmt::format("{} refuses {}: {}", fork.name(), what, why));
  };
  std::vector<git::ObjectId> tips;
  for (const git::PushCommand& command : request.commands) {
    std::string refusal = QUORATE_TRY(protections.Validate(
        {.ref = command.ref, .forces = [] { return false; }}, {.is_among = pusher.is_among},
        {.has = [](const std::string&) { return false; }}));
    refusal = refusal.empty() ? rules.RefusalOfNewRef(command.ref) : refusal;
    if (!refusal.empty()) {
      return refuse(command.ref, refusal);
    }
    tips.push_back(command.new_id);
  }
  const std::string faults = QUORATE_TRY(rules.FindFaults(tips));
  return faults.empty() ? Ok() : Status(refuse("the history", FaultsInOneLine(faults)));
}

}  // namespace

Status Fork(const Services& services, const RequestContext& context,
            const cluster::Repository& origin, const std::string& name,
            const ForkChoices& choices) {
  cluster::Node& node = services.deps.node;
  QUORATE_TRY(Authorize(node.access(), context, Action::kRead, origin.name()));
  QUORATE_TRY(Authorize(node.access(), context, Action::kCreate, name));
  if (QUORATE_TRY(FindEarlierCreation(node.metadata(), context, name, origin.partition()))) {
    return Ok();
  }
  const NameReuse reuse = choices.reuses_name
                              ? QUORATE_TRY(AuthorizeNameReuse(node.metadata(), context, name))
                              : NameReuse();
  const auto stage = [&](const txn::Snapshot& snapshot, const RepositoryHandle& made,
                         txn::Transaction& transaction) -> Status {
    if (reuse
            .is_former) {  // Until then the name leads to the rules and scripts of the other repository.
      QUORATE_TRY(txn::AwaitSnapshot(node.meta()));
    }
    CopiedRefs refs = QUORATE_TRY(ReadRefs(snapshot, origin, choices));
    QUORATE_TRY(choices.start ? AddStart(transaction, *made, *choices.start, refs) : Ok());
    QUORATE_TRY(refs.head ? transaction.StageHead(made->id(), *refs.head) : Ok());
    const Push::Pusher pusher =
        PusherOf(services, context, !context.is_gitlab && RunsScripts(services, name));
    Push push(made, std::move(refs.request), transaction.id().bytes, txn::NamedBy::kServer);
    if (choices.start && !choices.start->pack.empty()) {
      push.WritePack(choices.start->pack);
      push.FinishPack();
    }
    if (push.unpack_failed()) {
      return push.failure().value_or(
          Error(Code::kConflict, "the files of that commit have just been removed"));
    }
    if (!context.is_gitlab) {
      QUORATE_TRY(ValidateByPrefixes(node.access(), origin.name(), *made, push.request(), pusher,
                                     push.receiver()));
    }
    return push.StageCopy(transaction, std::move(refs.peeled), pusher);
  };
  const Status forked =
      node.repositories().Fork({.from = origin.name(),
                                .meant = origin.partition(),
                                .to = name,
                                .actor = context.actor,
                                .stage_refs = stage,
                                .removes_inherited_objects = choices.removes_inherited_objects,
                                .is_complete = !context.is_gitlab,
                                .reuses_name = reuse.is_former,
                                .takes_settings = reuse.is_reserved,
                                .cancelled = choices.cancelled,
                                .author = context.author(),
                                .creation = QUORATE_TRY(CreationBy(context))});
  // A fork that fails may have taken the former name, too.
  const Status announced = reuse.is_former ? AnnounceNameReuse(node.metadata()) : Ok();
  // Another attempt of this request may have overtaken it.
  if (!forked && forked.error().code() == Code::kAlreadyExists &&
      QUORATE_TRY(FindEarlierCreation(node.metadata(), context, name, origin.partition()))) {
    return Ok();
  }
  QUORATE_TRY(forked);
  QUORATE_TRY(announced);
  EndPreparationEarly(node, context.actor, name);
  return Ok();
}

}  // namespace quorate::service
