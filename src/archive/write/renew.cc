#include "archive/write/renew.h"

#include "archive/contents/archived_state.h"
#include "archive/contents/positions.h"
#include "archive/write/repository_writer.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kRenewalKeys = "archive/renewed/";

// The leader may have written segments meanwhile that begin before the base. It must write those changes again.
Status RecordRenewal(const cluster::Metadata& metadata, PartitionId renewed,
                     std::chrono::microseconds now, const std::stop_token& cancelled) {
  const auto key_of = [](PartitionId partition) {
    return std::string(kRenewalKeys) + std::to_string(partition.value);
  };
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(transaction.StageKey(key_of(renewed), std::nullopt, std::to_string(now.count())));
    for (const auto& [partition, text] : QUORATE_TRY(ReadRenewals(transaction.snapshot()))) {
      if (!metadata.catalog.FindName(partition)) {
        QUORATE_TRY(transaction.StageKey(key_of(partition), std::nullopt, std::nullopt));
      }
    }
    return Ok();
  };
  return txn::StatusOf(
      txn::RunTransaction(metadata.meta, {.cancelled = env::OnStop(cancelled)}, stage));
}

}  // namespace

bool IsRenewalKey(std::string_view key) {
  return key.starts_with(kRenewalKeys);
}

Result<Renewals> ReadRenewals(const txn::Snapshot& meta) {
  Renewals renewals;
  QUORATE_TRY(
      meta.ForEachKey(kRenewalKeys, [&renewals](std::string_view key, std::string_view text) {
        if (const auto number = ParseNumber<std::uint64_t>(key.substr(kRenewalKeys.size()))) {
          renewals.emplace(PartitionId{*number}, text);
        }
        return true;
      }));
  return renewals;
}

Status CommitNeutralChanges(cluster::Repository& repository, const std::stop_token& cancelled) {
  txn::TransactionManager& transactions = repository.transactions();
  using Values = std::vector<std::string>;
  for (const Values& values : {Values{"true"}, Values()}) {
    QUORATE_TRY(txn::RunTransaction(
        transactions, {.cancelled = env::OnStop(cancelled)}, [&](txn::Transaction& transaction) {
          return transaction.StageConfig(repository.id(), "archive.newtimeline", std::nullopt,
                                         values);
        }));
  }
  return Ok();
}

Result<Lsn> Renew(ArchiveFiles& files, const cluster::Metadata& metadata,
                  cluster::RepositoryManager& repositories, cluster::Repository& repository,
                  std::chrono::microseconds now, const std::stop_token& cancelled,
                  const ReadFromBucket& read_from_bucket) {
  const std::string id = QUORATE_TRY(files.ReadId());
  const txn::Snapshot meta = QUORATE_TRY(txn::AwaitSnapshot(metadata.meta, cancelled));
  const std::optional<WriterConflict> writer_conflict =
      QUORATE_TRY(ReadWriters(meta, id)).writer_conflict;
  QUORATE_TRY(writer_conflict && writer_conflict->state == WriterConflict::State::kYielded
                  ? writer_conflict->Describe()
                  : Ok());
  ArchivedState archived_state =
      QUORATE_TRY(ArchivedState::Read(files, repository.partition(), writer_conflict));
  QUORATE_TRY(txn::AwaitSnapshot(repository.transactions(), cancelled));
  cluster::StoredRepository stored = QUORATE_TRY(repositories.ReadStored(repository.partition()));
  if (!QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, Lsn{}))) {
    if (QUORATE_TRY(archived_state.Fits(stored))) {
      return Lsn{};
    }
    QUORATE_TRY(CommitNeutralChanges(repository, cancelled));
    stored = QUORATE_TRY(repositories.ReadStored(repository.partition()));
  }
  if (!QUORATE_TRY(archived_state.Fits(stored))) {
    archived_state.BeginTimeline();
  }
  const RepositoryWriter writer({.files = files,
                                 .metadata = metadata,
                                 .repositories = repositories,
                                 .repository = repository,
                                 .stored = stored,
                                 .now_unix_micros = now.count(),
                                 .cancelled = cancelled,
                                 .shares = false,
                                 .hashes_lfs_copies = true,
                                 .read_from_bucket = read_from_bucket});
  // A base lies where a segment ends.
  while (QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, archived_state.archived()))) {
    QUORATE_TRY(writer.Append(archived_state));
  }
  if (const std::optional<Tip>& tip = archived_state.tip()) {
    // So the leader hears of a new timeline, and leaves the former one.
    const ArchivedPosition position{
        .archive = id,
        .segment = tip->name,
        .transaction_id = tip->transaction_id,
        .consumers = QUORATE_TRY(FindConsumers(stored.snapshot, stored.id, tip->lsn())),
        .hooks = QUORATE_TRY(FindWaitingHooks(metadata, stored, tip->lsn()))};
    QUORATE_TRY(RecordPositions(metadata.meta, {{stored.partition, position}}, cancelled));
    QUORATE_TRY(writer.WriteBase(*tip));
    QUORATE_TRY(RecordRenewal(metadata, stored.partition, now, cancelled));
  }
  return archived_state.archived();
}

}  // namespace quorate::archive
