#include "archive/renew.h"

#include "archive/positions.h"
#include "archive/repository_writer.h"
#include "archive/standing.h"
#include "txn/blocking.h"

namespace quorate::archive {

Result<Lsn> Renew(ArchiveFiles& files, cluster::Node& node, cluster::Repository& repository,
                  std::chrono::microseconds now, const std::stop_token& cancelled) {
  Standing standing = QUORATE_TRY(Standing::Look(files, repository.partition()));
  QUORATE_TRY(txn::AwaitSnapshot(repository.transactions(), cancelled));
  const cluster::StoredRepository stored = QUORATE_TRY(node.ReadStored(repository.partition()));
  if (!QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, Lsn{}))) {
    return Lsn{};
  }
  if (!QUORATE_TRY(standing.Fits(stored))) {
    standing.BeginTimeline();
  }
  const RepositoryWriter writer({.files = files,
                                 .node = node,
                                 .repository = repository,
                                 .stored = stored,
                                 .now_unix_micros = now.count(),
                                 .cancelled = cancelled,
                                 .shares = false,
                                 .hashes_lfs_copies = true});
  // A base lies where a segment ends.
  while (QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, standing.archived()))) {
    QUORATE_TRY(writer.Append(standing));
  }
  if (const std::optional<Tip>& tip = standing.tip()) {
    // So the leader hears of a new timeline, and leaves the former one.
    const ArchivedPosition position{
        .archive = QUORATE_TRY(files.ReadId()),
        .segment = tip->name,
        .transaction_id = tip->transaction_id,
        .consumers = QUORATE_TRY(FindConsumers(stored.snapshot, stored.id, tip->lsn()))};
    QUORATE_TRY(RecordPositions(node.meta(), {{stored.partition, position}}, cancelled));
    QUORATE_TRY(writer.WriteBase(*tip));
  }
  return standing.archived();
}

}  // namespace quorate::archive
