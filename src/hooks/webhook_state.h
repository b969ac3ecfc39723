// How far a webhook is with the changes of one repository. It is a key in the repository's partition, so the
// next leader continues where the last one was.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "access/access_table.h"
#include "access/records.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "env/wall_clock.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::hooks {

// The events that a target has not got, because it refused them or a person skipped them.
struct SkippedEvents {
  std::uint64_t count = 0;
  Lsn last{};
  std::string reason{};  // Of the last one.

  friend bool operator==(const SkippedEvents&, const SkippedEvents&) = default;
};

struct WebhookState {
  Lsn delivered{};  // Every change up to here.
  // The number of delivered moves of the next change.
  std::uint64_t moves_delivered = 0;
  std::uint32_t attempts = 0;  // Failed ones for the next request.
  std::int64_t next_unix = 0;  // When the next attempt is due.
  std::string reason{};        // Why the last one failed.
  SkippedEvents skipped{};
  std::int64_t failed_unix = 0;  // When the last attempt failed.
  std::string redirect{};        // Where the receiver has redirected it (redirect.h).

  // Continues at another position. This forgets the failures: a target that makes progress gets the shortest pause.
  void MoveTo(Lsn change, std::uint64_t moves = 0) {
    *this = {.delivered = change, .moves_delivered = moves, .skipped = skipped};
  }
  // Orders the positions of one target.
  std::pair<Lsn, std::uint64_t> position() const { return {delivered, moves_delivered}; }
  void NoteSkipped(Lsn change, std::string why) {
    skipped = {.count = skipped.count + 1, .last = change, .reason = std::move(why)};
  }

  friend bool operator==(const WebhookState&, const WebhookState&) = default;
};

// The stored state. A target without one is where a restore has put it, or else at its start (start.h). A pause that began under a clock that was ahead is over. Blocks.
Result<WebhookState> ReadState(const txn::Snapshot& snapshot, RepositoryId repository,
                               const std::string& name, const access::Webhook& webhook,
                               const env::WallClock& clock);
// Commits the state. With `unchanged_since`, kConflict if the stored state differs from the one there. Blocks.
Status WriteState(cluster::Repository& repository, const std::string& name,
                  const access::Webhook& webhook, const WebhookState& state,
                  const txn::Snapshot* unchanged_since = nullptr);

// The positions of targets in one repository, by IdOfTarget(). A restore numbers the entries anew, so it translates them.
using Positions = std::map<std::string, Lsn>;
// Returns those of the targets for which a change up to `upto` waits. Blocks.
Result<Positions> FindWaiting(const access::AccessTable& table,
                              const cluster::StoredRepository& repository, Lsn upto,
                              const env::WallClock& clock);
// For a restore: the target gets the changes after `position`.
Status StageRestoredPosition(txn::Transaction& transaction, const std::string& id, Lsn position);
Result<std::optional<Lsn>> FindRestoredPosition(const txn::Snapshot& snapshot,
                                                const std::string& id);
// For a restore on a running server: no target hears of the changes of `repository` up to `upto`. Blocks.
Status SkipChanges(const access::AccessTable& table, cluster::Repository& repository, Lsn upto);
// When that restore has ended: the same, but a target with a restored position continues there. Blocks.
Status ResumeAfterRestore(const access::AccessTable& table, cluster::Repository& repository,
                          const txn::Snapshot& restored);

}  // namespace quorate::hooks
