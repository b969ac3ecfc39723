#include "service/commands/import_state.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/config/import_marks.h"
#include "service/authorize.h"
#include "service/commands/repository_commands.h"
#include "service/commands/transact.h"
#include "service/fork_guard.h"
#include "service/push/pusher.h"
#include "txn/run_transaction.h"

namespace quorate::service {
namespace {

constexpr std::string_view kSymbolicHead = "ref: ";

ImportState ParseImportState(const std::vector<std::string>& values) {
  if (values.empty()) {
    return ImportState::kNone;
  }
  return values.back() == git::kImportUnfinished ? ImportState::kUnfinished
                                                 : ImportState::kFinished;
}

std::string HeadText(const txn::RefValue& head) {
  return head.symref.empty() ? head.id.ToHex() : std::string(kSymbolicHead) + head.symref;
}

Result<txn::RefValue> ParseImportedHead(txn::Transaction& transaction,
                                        cluster::Repository& repository, const std::string& text) {
  constexpr std::uint64_t kCommitBytesMax = 16 << 20;
  txn::RefValue head;
  if (text.starts_with(kSymbolicHead)) {
    head.symref = text.substr(kSymbolicHead.size());
    QUORATE_TRY(cluster::CheckDefaultBranch(head.symref));
    return head;
  }
  const std::optional<git::ObjectId> id = git::ObjectId::FromHex(repository.format(), text);
  std::optional<git::Object> object;
  if (id) {
    object = QUORATE_TRY(repository.objects().Find(*id, kCommitBytesMax));
  }
  if (!id || !object || object->type != git::ObjectType::kCommit) {
    return Error(Code::kInvalidArgument,
                 fmt::format("HEAD cannot be '{}', which is neither a branch nor a commit of {}",
                             Printable(text), repository.name()));
  }
  QUORATE_TRY(transaction.DeclareObjectsRead());
  head.id = *id;
  return head;
}

// A pack may bring commits that no script has seen, or has allowed. The value of a reference has passed the scripts.
Status CheckScriptsAllowedHead(const Services& services, const RequestContext& context,
                               const cluster::Repository& repository, const txn::Snapshot& snapshot,
                               const txn::RefValue& head) {
  if (!head.symref.empty() || !RunsScripts(services, repository.name()) ||
      Authorize(services.deps.node.access(), context, Action::kSkipRules)) {
    return Ok();
  }
  bool is_tip = false;
  QUORATE_TRY(snapshot.ForEachRef(repository.id(), "refs/", [&](const txn::Ref& ref) {
    is_tip = ref.value.id == head.id;
    return !is_tip;
  }));
  return is_tip ? Ok()
                : Status(Error(Code::kPermissionDenied,
                               fmt::format("scripts check the pushes to {}; push {} to a reference "
                                           "before HEAD points at it",
                                           repository.name(), head.id.ToHex())));
}

Result<ImportState> StateIn(txn::Transaction& transaction, const cluster::Repository& repository) {
  return ParseImportState(
      QUORATE_TRY(transaction.FindConfig(repository.id(), git::kImportStateVariable)));
}

Status StageImportVariable(txn::Transaction& transaction, const cluster::Repository& repository,
                           std::string_view name, std::string_view value) {
  return transaction.StageConfig(repository.id(), name, std::nullopt, {std::string(value)});
}

Result<bool> HasAnyRef(txn::Transaction& transaction, const cluster::Repository& repository) {
  bool found = false;
  QUORATE_TRY(transaction.ForEachRef(repository.id(), "refs/", [&found](const txn::Ref&) {
    found = true;
    return false;
  }));
  return found;
}

// Finds the value that the newest import gave to each name of the page.
Status AddImportedValues(const RepositoryView& view, const git::HiddenRefs& hidden,
                         std::string_view first, ImportedRefs& page) {
  std::set<std::string> seen;
  Lsn entry;
  Result<std::vector<std::string>> options = std::vector<std::string>();
  const auto visit = [&](const txn::RefEvent& event) {
    if (event.name == "HEAD" || event.name < first || hidden.Hides(event.name) ||
        (!page.next.empty() && event.name >= page.next)) {
      return true;
    }
    if (std::exchange(entry, event.lsn) != event.lsn) {
      options = view.snapshot.PushOptionsOf(view.info.id, event.lsn);
    }
    if (options && git::IsImport(*options) && seen.insert(event.name).second && event.after) {
      page.refs[event.name].imported = event.after->id;
    }
    return options.has_value();
  };
  QUORATE_TRY(view.snapshot.ForEachEvent(view.info.id, visit));
  return options ? Ok() : Status(options.error());
}

}  // namespace

Result<ImportStatus> ReadImportStatus(const RepositoryView& view) {
  const auto state = QUORATE_TRY(view.snapshot.FindConfig(view.info.id, git::kImportStateVariable));
  const auto head = QUORATE_TRY(view.snapshot.FindConfig(view.info.id, git::kImportHeadVariable));
  return ImportStatus{
      .state = ParseImportState(state),
      .head_changed_here = !head.empty() && head.back() != HeadText(view.info.head)};
}

Result<ImportedRefs> ReadImportedRefs(const RepositoryView& view, const git::HiddenRefs& hidden,
                                      std::string_view first, std::size_t count_max) {
  ImportedRefs page;
  const auto add = [&page, &hidden, count_max](const txn::Ref& ref) {
    if (hidden.Hides(ref.name)) {
      return true;
    }
    if (page.refs.size() == count_max) {
      page.next = ref.name;
      return false;
    }
    page.refs[ref.name].id = ref.value.id;
    return true;
  };
  QUORATE_TRY(view.snapshot.ForEachRefIn(view.info.id, {.prefix = "refs/", .first = first}, add));
  QUORATE_TRY(AddImportedValues(view, hidden, first, page));
  return page;
}

Result<RepositoryHandle> CreateForImport(const Services& services, const RequestContext& context,
                                         cluster::CreateRepositoryOptions options) {
  QUORATE_TRY(Authorize(services.deps.node.access(), context, Action::kCreate, options.name));
  RepositoryHandle made = QUORATE_TRY(CreateRepository(services, context, std::move(options)));
  QUORATE_TRY(txn::AfterCommit(BeginImport(services, context, *made)));
  return made;
}

Status BeginImport(const Services& services, const RequestContext& context,
                   cluster::Repository& repository) {
  const access::AccessTable& table = services.deps.node.access();
  if (!Authorize(table, context, Action::kCreate, repository.name())) {
    QUORATE_TRY(Authorize(table, context, Action::kConfigure, repository.name()));
  }
  const auto stage = [&repository](txn::Transaction& transaction) -> Status {
    if (QUORATE_TRY(StateIn(transaction, repository)) != ImportState::kUnfinished &&
        QUORATE_TRY(HasAnyRef(transaction, repository))) {
      return Error(Code::kAlreadyExists,
                   fmt::format("{} has references already", repository.name()));
    }
    return StageImportVariable(transaction, repository, git::kImportStateVariable,
                               git::kImportUnfinished);
  };
  QUORATE_TRY(Transact(services, context, Action::kWriteAny, repository, stage));
  return Ok();
}

Status FinishImport(const Services& services, const RequestContext& context,
                    cluster::Repository& repository, const std::optional<std::string>& head) {
  if (head && !head->starts_with(kSymbolicHead)) {
    QUORATE_TRY(CheckForkIsWritable(services, context, repository));
  }
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    if (head) {
      txn::RefValue value = QUORATE_TRY(ParseImportedHead(transaction, repository, *head));
      const std::string text = HeadText(value);
      if (QUORATE_TRY(transaction.FindHead(repository.id())) != value) {
        if (QUORATE_TRY(StateIn(transaction, repository)) != ImportState::kUnfinished) {
          QUORATE_TRY(Authorize(services.deps.node.access(), context, Action::kConfigure,
                                repository.name()));
        }
        QUORATE_TRY(
            CheckScriptsAllowedHead(services, context, repository, transaction.snapshot(), value));
        QUORATE_TRY(transaction.StageHead(repository.id(), std::move(value)));
      }
      QUORATE_TRY(StageImportVariable(transaction, repository, git::kImportHeadVariable, text));
    }
    return StageImportVariable(transaction, repository, git::kImportStateVariable,
                               git::kImportFinished);
  };
  QUORATE_TRY(Transact(services, context, Action::kWriteAny, repository, stage));
  return Ok();
}

}  // namespace quorate::service
