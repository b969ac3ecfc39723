#include "service/commands/rename.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "access/access_changes.h"
#include "access/prefix_rules.h"
#include "cluster/housekeeping/quotas.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/event_feed.h"
#include "cluster/node.h"
#include "env/wait.h"
#include "git/repository_name.h"
#include "hooks/target.h"
#include "hooks/webhook_state.h"
#include "service/authorize.h"
#include "service/layer.h"
#include "txn/blocking.h"

namespace quorate::service {
namespace {

// Whether the rename does more to its new name than a creation and a push could do.
bool TouchesSettings(const access::AccessTable& table, const access::Renaming& renaming) {
  const auto is_of_a_name = [&renaming](const auto& setting) {
    return setting.scope == renaming.from || setting.scope == renaming.to;
  };
  const auto covers_only_one = [&renaming](const access::AccessTable::ScriptEntry& script) {
    return access::Covers(script.scope, renaming.from) != access::Covers(script.scope, renaming.to);
  };
  return !table.FindReservation(renaming.to).empty() ||
         std::ranges::any_of(table.Scripts(), covers_only_one) ||
         std::ranges::any_of(table.Webhooks(),
                             [&](const auto& named) { return is_of_a_name(named.second); }) ||
         std::ranges::any_of(table.Grants(), is_of_a_name);
}

// The rules of the prefixes that cover `name`, but not `other`.
access::InheritedRules RulesOfOnly(const access::AccessTable& table, const std::string& name,
                                   const std::string& other) {
  // By its folder, because the new name may still lead to another repository.
  access::InheritedRules rules = table.RulesOf(name.substr(0, name.rfind('/') + 1));
  std::erase_if(rules, [&other](const auto& one) { return access::Covers(one->prefix(), other); });
  return rules;
}

Status AuthorizeChangeOfRules(const access::AccessTable& table, const RequestContext& context,
                              const access::Renaming& renaming) {
  for (const auto& left : RulesOfOnly(table, renaming.from, renaming.to)) {
    if (Status may = Authorize(table, context, Action::kManageRules, left->prefix()); !may) {
      return std::move(may).error().Wrap(
          fmt::format("{} would lose the rules of {}", renaming.from, left->prefix()));
    }
  }
  for (const auto& entered : RulesOfOnly(table, renaming.to, renaming.from)) {
    if (Status may = Authorize(table, context, Action::kManageRules, entered->prefix());
        !may && entered->ChecksNewHistory()) {
      return std::move(may).error().Wrap(fmt::format(
          "the rules of {} would check a push or a fork, but not a rename", entered->prefix()));
    }
  }
  return Ok();
}

// StageRenaming() reads all of these settings, so a change after this check is a conflict.
Status AuthorizeRenaming(const access::AccessTable& table, const RequestContext& context,
                         const access::Renaming& renaming) {
  QUORATE_TRY(Authorize(table, context, Action::kDelete, renaming.from));
  QUORATE_TRY(CheckIsNotFormer(table, renaming.from));
  if (table.IsInStorage(renaming.from)) {
    return Error(
        Code::kPermissionDenied,
        fmt::format("{} belongs to GitLab, which finds it by this name; rename the project "
                    "in GitLab",
                    renaming.from));
  }
  QUORATE_TRY(Authorize(table, context, Action::kCreate, renaming.to));
  if (renaming.reuses_name && table.PresentName(renaming.to) != renaming.to) {
    QUORATE_TRY(Authorize(table, context, Action::kReuseName, renaming.to));
  }
  QUORATE_TRY(AuthorizeChangeOfRules(table, context, renaming));
  const Status administers = Authorize(table, context, Action::kRenameWithSettings, renaming.to);
  return administers || !TouchesSettings(table, renaming) ? Ok() : administers;
}

void CompareHooks(const access::AccessTable& table, const access::Renaming& renaming,
                  RenameReport& report) {
  const auto compare = [&](const std::string& scope, std::string what) {
    const bool before = access::Covers(scope, renaming.from);
    if (before != access::CoversAfter(scope, renaming)) {
      (before ? report.hooks_ended : report.hooks_begun).push_back(std::move(what));
    }
  };
  for (const auto& [name, webhook] : table.Webhooks()) {
    compare(webhook.scope, "webhook " + name);
  }
  for (const access::AccessTable::ScriptEntry& entry : table.Scripts()) {
    compare(entry.scope, fmt::format("hook {} of {}", entry.event, entry.scope));
  }
}

void CompareRules(const access::AccessTable& table, const access::Renaming& renaming,
                  RenameReport& report) {
  for (const auto& left : RulesOfOnly(table, renaming.from, renaming.to)) {
    report.rules_ended.push_back(left->prefix());
  }
  for (const auto& entered : RulesOfOnly(table, renaming.to, renaming.from)) {
    report.rules_begun.push_back(entered->prefix());
  }
}

// Without a position, a target of the new name would get all pushes since its creation. The position does no harm if the
// rename then fails.
Status StartNewTargets(const access::AccessTable& table, cluster::Repository& repository,
                       const access::Renaming& renaming) {
  for (const auto& [name, target] : hooks::TargetsOf(table)) {
    if (hooks::Reaches(table, target, renaming.to) &&
        !hooks::Reaches(table, target, renaming.from)) {
      const Lsn now = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions())).lsn();
      QUORATE_TRY(hooks::WriteState(repository, name, target.webhook, {.delivered = now}));
    }
  }
  return Ok();
}

// A creation is acknowledged shortly before its record says so.
Status AwaitCreation(const cluster::Metadata& metadata, const std::string& name) {
  env::Retry retry({.pause = std::chrono::milliseconds(20),
                    .timeout = metadata.meta.pace().Extend(std::chrono::seconds(3))});
  do {
    const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
    const std::optional<cluster::CatalogRecord> record =
        QUORATE_TRY(cluster::ReadRecord(meta, name));
    if (!record || record->state != cluster::CatalogRecord::State::kCreating) {
      break;
    }
  } while (retry.Pause());
  return Ok();
}

}  // namespace

Status CheckIsNotFormer(const access::AccessTable& table, const std::string& name) {
  const std::string present = table.PresentName(name);
  return present == name
             ? Ok()
             : Status(Error(Code::kNotFound, fmt::format("{} was renamed to {}", name, present)));
}

Result<RenameReport> RenameRepository(const Services& services, const RequestContext& context,
                                      cluster::Repository& repository,
                                      const access::Renaming& renaming) {
  cluster::Node& node = services.deps.node;
  const access::AccessTable& table = node.access();
  const auto authorize = [&] { return AuthorizeRenaming(table, context, renaming); };
  QUORATE_TRY(git::CheckRepositoryName(renaming.to));
  QUORATE_TRY(AwaitCreation(node.metadata(), renaming.from));
  QUORATE_TRY(authorize());
  if (node.catalog().FindName(repository.partition()) == renaming.to) {
    return Error(Code::kInvalidArgument, fmt::format("{} has this name already", renaming.to));
  }

  RenameReport report;
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(
        cluster::StageNewName(transaction, repository.partition(), renaming.from, renaming.to));
    QUORATE_TRY(node.metadata().events.Stage(transaction, {.type = "repository.renamed",
                                                           .author = context.author(),
                                                           .scope = renaming.to,
                                                           .source = renaming.from,
                                                           .partition = repository.partition()}));
    return access::StageRenaming(transaction, renaming);
  };
  // A trial, so that a rename which is refused moves no position.
  {
    txn::Transaction restore_test = QUORATE_TRY(node.meta().Begin({}));
    QUORATE_TRY(stage(restore_test));
  }
  QUORATE_TRY(node.quotas().CheckArrival(repository, renaming.to, renaming.from));
  QUORATE_TRY(StartNewTargets(table, repository, renaming));
  report.shifts = access::FindShifts(table, renaming);
  CompareHooks(table, renaming, report);
  CompareRules(table, renaming, report);

  access::AccessChanges changes = node.metadata().ChangeAccess(context.actor);
  changes.OnBehalfOf(context.caller, context.author(), authorize);
  const Status made = changes.Run(stage);
  if (made || made.error().code() == Code::kOutcomeUnknown) {
    services.deps.logger.Info("repository renamed", {{"repository", renaming.to},
                                                     {"from", renaming.from},
                                                     {"by", context.actor},
                                                     {"outcome", made ? "committed" : "unknown"}});
  }
  QUORATE_TRY(made);
  report.not_told = node.metadata().ShareAccess();
  return report;
}

}  // namespace quorate::service
