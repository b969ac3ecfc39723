// RepositoryManager::ChangeFormat(). A partition keeps its object format, so another partition takes over the name
// (docs/decisions/0088).
#include "cluster/repository_format_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/mirrors.h"
#include "base/fault_point.h"
#include "cluster/common/format_choice.h"
#include "cluster/common/head_choice.h"
#include "cluster/common/replica_holds.h"
#include "cluster/common/replica_ids.h"
#include "cluster/housekeeping/fork_lfs_files.h"
#include "cluster/housekeeping/object_tasks.h"
#include "cluster/housekeeping/quotas.h"
#include "cluster/meta/event_feed.h"
#include "cluster/meta/interim_name.h"
#include "cluster/repository_manager.h"
#include "env/wait.h"
#include "git/config/import_marks.h"
#include "txn/blocking.h"
#include "txn/consumer.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

using LfsFileSizes = std::map<Sha256Digest, std::uint64_t>;

constexpr std::chrono::seconds kNameHandOverTimeout(10);

// What the successor takes over.
struct EmptyRepository {
  std::string default_branch;
  std::optional<std::string> head_choice{};
  std::map<std::string, std::vector<std::string>> config{};
  LfsFileSizes lfs_files{};
  bool is_successor = false;  // The repository has itself replaced another one.

  friend bool operator==(const EmptyRepository&, const EmptyRepository&) = default;
};

Error FormatIsFixed() {
  return {Code::kInvalidArgument, "the object format of the repository is fixed"};
}

Error ChangedDuringFormatChange() {
  return {Code::kUnavailable, "another client has just changed the repository; push again"};
}

Result<EmptyRepository> ReadEmptyRepository(const txn::Snapshot& snapshot) {
  const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
  if (!info) {
    return Error(Code::kNotFound, "the repository was deleted");
  }
  if (QUORATE_TRY(HasFixedFormat(snapshot))) {
    return FormatIsFixed();
  }
  EmptyRepository empty{.default_branch = info->head.symref,
                        .head_choice = QUORATE_TRY(snapshot.FindKey(kHeadChoiceKey))};
  empty.is_successor = QUORATE_TRY(snapshot.FindKey(kFormatChoiceKey)) == kFormatIsAdopted;
  QUORATE_TRY(snapshot.ForEachConfig(kFirstRepository, "", [&empty](const git::ConfigEntry& entry) {
    empty.config.emplace(entry.name, entry.values);
    return true;
  }));
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&empty](const txn::LfsFile& file) {
    empty.lfs_files.emplace(file.id, file.size);
    return Ok();
  }));
  return empty;
}

// The transaction conflicts with the changes that come before it in the log, and those after it fail.
Status StageRemovalOfEmpty(txn::Transaction& transaction, const EmptyRepository& copied) {
  if (QUORATE_TRY(ReadEmptyRepository(transaction.snapshot())) != copied) {
    return ChangedDuringFormatChange();
  }
  QUORATE_TRY(transaction.FindHead(kFirstRepository));
  QUORATE_TRY(transaction.DeclareRefPrefixRead(kFirstRepository, "refs/"));
  QUORATE_TRY(transaction.DeclareConfigPrefixRead(kFirstRepository, ""));
  QUORATE_TRY(transaction.DeclareKeyPrefixRead(""));
  QUORATE_TRY(transaction.StageRepositoryDelete(kFirstRepository));
  return transaction.StageKey(std::string(kRemovedKey), std::nullopt, "unchanged");
}

class FormatChange {
 public:
  FormatChange(RepositoryManager& repositories, const RepositoryManager::Deps& deps,
               Repository& former, git::ObjectFormat format, const std::string& actor)
      : repositories_(repositories),
        deps_(deps),
        former_(former),
        format_(format),
        actor_(actor),
        name_(former.name()),
        interim_name_(InterimName(name_, former.transactions().NewTransactionId().ToHex())) {}

  Result<std::shared_ptr<Repository>> Run() {
    const Status changed = Replace();
    // Another push may have been first.
    if (!changed && (is_replaced_ || !IsFormerGone() || !AwaitOtherSuccessor())) {
      return changed.error();
    }
    return HoldReplica(env::Await<Result<std::shared_ptr<Repository>>>(
        [this](FindDone done) { repositories_.Find(name_, std::move(done)); }));
  }

 private:
  Status Replace() {
    const EmptyRepository empty =
        QUORATE_TRY(ReadEmptyRepository(QUORATE_TRY(txn::AwaitSnapshot(former_.transactions()))));
    QUORATE_TRY(CheckCatalogAllows(empty));
    const PartitionId successor = QUORATE_TRY(MakeSuccessor(empty));
    QUORATE_FAULT("cluster.format_before_removal");
    Status removed = RemoveFormer(empty, successor);
    if (!removed && removed.error().code() != Code::kOutcomeUnknown) {
      static_cast<void>(deps_.metadata.events.Hold(former_.partition(), std::nullopt));
      Delete(interim_name_, successor);
      return removed;
    }
    is_replaced_ = true;
    QUORATE_FAULT("cluster.format_after_removal");
    const Status named = removed ? HandOverName(successor) : removed;
    if (!named) {
      return Error(
          Code::kUnavailable,
          fmt::format(
              "the change of the object format is unfinished ({0}). If {1} is missing, an "
              "administrator must rename {2} to it, and otherwise delete {2}. Then push again",
              named.error().message(), name_, interim_name_));
    }
    // Until the next survey, the push would find the files of the former repository in its quotas.
    if (!empty.lfs_files.empty() && !deps_.quotas.LimitsOf(successor).empty()) {
      deps_.quotas.Survey();
    }
    return Ok();
  }

  // A reader of the feed must not take this for a deletion.
  Status RemoveFormer(const EmptyRepository& empty, PartitionId successor) {
    const access::Event changed{
        .type = "repository.changed",
        .author = access::AuthorOfActor(actor_),
        .partition = successor,
        .details = fmt::format(R"({{"object_format":"{}"}})", git::FormatName(format_))};
    if (const Status held = deps_.metadata.events.Hold(former_.partition(), changed); !held) {
      return Error(Code::kUnavailable, held.error().message());
    }
    return txn::StatusOf(txn::RunTransaction(
        former_.transactions(),
        {.actor = actor_, .isolation = txn::Isolation::kSerializable, .awaits_apply = false},
        [&empty](txn::Transaction& transaction) {
          return StageRemovalOfEmpty(transaction, empty);
        }));
  }

  // Former names and mirrors would go with the partition, and a fork would lose its origin.
  Status CheckCatalogAllows(const EmptyRepository& empty) {
    const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta));
    const std::optional<CatalogRecord> record = QUORATE_TRY(ReadRecord(meta, name_));
    if (!record || record->partition != former_.partition()) {
      return ChangedDuringFormatChange();
    }
    // A successor got its name by one rename, which left no former name.
    const bool was_renamed = record->renames > (empty.is_successor ? 1U : 0U);
    if (was_renamed || record->identity.forked_from != PartitionId{} ||
        QUORATE_TRY(meta.FindKey(access::KeyOfMirrors(name_).Encode()))) {
      return FormatIsFixed();
    }
    return Ok();
  }

  // The successor is no longer hidden afterwards, so no crash removes it together with the only copy of its files.
  Result<PartitionId> MakeSuccessor(const EmptyRepository& empty) {
    CreateRepositoryOptions options{.name = interim_name_, .format = format_};
    options.default_branch = empty.default_branch;
    options.creation = deps_.catalog.Find(former_.partition()).value_or(CatalogRecord()).creation;
    // These nodes can link the LFS files.
    if (std::vector<NodeId> voters = NodesOf(former_.transactions().members().voters);
        voters.size() > 1 && std::ranges::count(voters, deps_.metadata.self) > 0) {
      options.members = std::move(voters);
    }
    std::shared_ptr<Repository> successor =
        QUORATE_TRY(repositories_.CreateHidden(std::move(options)));
    const PartitionId partition = successor->partition();
    const Status filled = Fill(*successor, empty);
    QUORATE_TRY(repositories_.FinishHidden(std::move(successor), filled));
    return partition;
  }

  Status Fill(Repository& successor, const EmptyRepository& empty) {
    const auto stage = [&empty](txn::Transaction& transaction) -> Status {
      for (const auto& [name, values] : empty.config) {
        QUORATE_TRY(transaction.StageConfig(kFirstRepository, name, std::nullopt, values));
      }
      // The push may still fail, and the next one may have the other format.
      QUORATE_TRY(transaction.StageKey(std::string(kFormatChoiceKey), std::nullopt,
                                       std::string(kFormatIsAdopted)));
      return transaction.StageKey(std::string(kHeadChoiceKey), std::nullopt, empty.head_choice);
    };
    QUORATE_TRY(txn::RunTransaction(successor.transactions(), {.actor = actor_}, stage));
    return LinkLfsFiles(deps_.object_tasks, former_, empty.lfs_files, successor, actor_,
                        deps_.metadata.wall_clock);
  }

  // The name keeps its grants, webhooks and scripts, and the interim name does not become a former one.
  Status HandOverName(PartitionId successor) {
    Delete(name_, former_.partition());
    const auto stage = [&](txn::Transaction& transaction) {
      return StageNewName(transaction, successor, interim_name_, name_);
    };
    Status named = Ok();
    env::RetryUntil(Patience(), [&] {
      named = txn::StatusOf(txn::RunTransaction(
          deps_.metadata.meta, {.actor = actor_, .isolation = txn::Isolation::kSerializable},
          stage));
      // The former partition's leader may be the one that frees the name.
      return named || named.error().code() != Code::kAlreadyExists;
    });
    deps_.metadata.ShareAccess();
    return named;
  }

  // After a failure, the leader frees the name of a removed repository, and a successor stays as an ordinary one.
  void Delete(const std::string& name, PartitionId partition) {
    static_cast<void>(env::Await<Status>([&](Callback<Status> done) {
      repositories_.Delete(name, std::move(done), WithoutMajority::kRefuse, partition);
    }));
  }

  bool IsFormerGone() const {
    const Result<txn::Snapshot> snapshot = former_.transactions().LocalSnapshot();
    const auto removed = snapshot ? snapshot->FindKey(kRemovedKey) : snapshot.error();
    return former_.closing().stop_requested() || (removed && removed->has_value());
  }

  bool AwaitOtherSuccessor() {
    return env::RetryUntil(Patience(), [this] {
      const Result<txn::Snapshot> meta = txn::AwaitSnapshot(deps_.metadata.meta);
      const auto record = meta ? ReadRecord(*meta, name_) : meta.error();
      return record && record->has_value() && (*record)->partition != former_.partition();
    });
  }

  env::RetryOptions Patience() const {
    return {.pause = std::chrono::milliseconds(50),
            .timeout = deps_.metadata.meta.pace().Extend(kNameHandOverTimeout)};
  }

  RepositoryManager& repositories_;
  const RepositoryManager::Deps& deps_;
  Repository& former_;
  const git::ObjectFormat format_;
  const std::string& actor_;
  const std::string name_;
  const std::string interim_name_;
  bool is_replaced_ = false;  // This change has removed the former repository, or may have.
};

}  // namespace

Result<bool> HasFixedFormat(const txn::Snapshot& snapshot) {
  const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
  const std::optional<std::string> choice = QUORATE_TRY(snapshot.FindKey(kFormatChoiceKey));
  // SHA-256 is never the default, so it needs no key to count as chosen.
  if (!info || (choice ? *choice != kFormatIsAdopted : info->format != git::ObjectFormat::kSha1)) {
    return true;
  }
  bool is_fixed = QUORATE_TRY(snapshot.FindKey(txn::kPurgeListKey)).has_value();
  is_fixed |= !QUORATE_TRY(ListConsumers(snapshot, kFirstRepository)).empty();
  is_fixed |=
      !QUORATE_TRY(snapshot.FindConfig(kFirstRepository, git::kImportStateVariable)).empty();
  // A copy may have got its references without events.
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, "refs/", [&is_fixed](const txn::Ref&) {
    is_fixed = true;
    return false;
  }));
  QUORATE_TRY(snapshot.ForEachEvent(kFirstRepository, [&is_fixed](const txn::RefEvent& event) {
    is_fixed |= event.name != "HEAD";
    return !is_fixed;
  }));
  QUORATE_TRY(
      snapshot.ForEachKey(txn::kLfsKeyPrefix, [&is_fixed](std::string_view key, std::string_view) {
        is_fixed |= !key.starts_with(txn::kLfsFilePrefix);
        return !is_fixed;
      }));
  return is_fixed;
}

Result<std::shared_ptr<Repository>> RepositoryManager::ChangeFormat(Repository& repository,
                                                                    git::ObjectFormat format,
                                                                    const std::string& actor) {
  return FormatChange(*this, deps_, repository, format, actor).Run();
}

}  // namespace quorate::cluster
