// WriterEpoch places the manifests of one term of this node in the archive, and watches for those of another server.
//
// A copy of a server has the same ids, and at its start it looks like a server that came back from a snapshot. Only the
// server that still runs can tell the two apart. It takes the archive back in a new timeline, and the copy then yields
// (docs/decisions/0037-the-running-server-keeps-its-archive.md).
//
// Each decision is committed to the meta partition (contents/writer_conflict.h) before its files are written, so the next leader knows it
// after a crash. A call that fails may be repeated. Safe from any thread; calls block.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <set>
#include <stop_token>
#include <utility>
#include <vector>

#include "archive/contents/identity.h"
#include "archive/contents/positions.h"
#include "archive/contents/writer_conflict.h"
#include "archive/format/archive_files.h"
#include "archive/format/server_records.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "env/clock.h"
#include "env/logger.h"

namespace quorate::archive {

class WriterEpoch {
 public:
  // All references must outlive this object.
  struct Deps {
    ArchiveFiles& files;
    const ArchiveIdentity& identity;
    const cluster::Metadata& metadata;
    const env::Clock& clock;
    env::Logger& logger;
    std::stop_token cancelled;
  };
  explicit WriterEpoch(Deps deps) : deps_(std::move(deps)) {}

  // Writes the first file of a term. Returns Ok without writing if a later leader has written newer
  // files.
  Status Begin(Term term, ManifestFileName name, const ManifestFile& file);
  // Writes the next file. Returns Ok without writing if Begin() wrote no file or this cluster has
  // yielded.
  Status Continue(const ManifestFileName& name, const ManifestFile& file);
  // Looks for another server's manifests every few seconds, or `at_once`, and reacts to them.
  // Requests a file with all keys if a manifest of this server is missing.
  Status Watch(bool at_once);

  // Returns whether this node leads, no writer conflict is known, and an earlier server has had the
  // time to react.
  bool SeemsAlone();
  // Checks the conditions of SeemsAlone() after listing the manifests of the last day, and fails
  // with kUnavailable if they do not hold. Call it before deleting files.
  Status ConfirmAlone();

  // Returns whether an earlier server can see a manifest of this process. Does not block.
  bool is_announced() const { return announced_; }

 private:
  using Manifests = std::vector<ManifestFileName>;

  // The state of the current writer epoch. Times are in microseconds since 1970.
  struct Held {
    // The term is 0 while this node writes no manifests.
    Term term{};
    std::int64_t begun_at = 0;
    std::chrono::seconds awaits_answer{0};
    // True if this writer began a timeline after files of another history.
    bool displaced = false;
    bool reclaimed = false;

    ManifestFileName written{};
    ManifestFile state{};  // The last file with all keys, and the changes up to `written`.
    Manifests
        chain{};  // The files that a reader needs for `state`, unless one is known to be lost.
    // A file that is ordered after `floor` belongs to this term if `own` has its time, and
    // otherwise to another writer.
    ManifestFileName floor{};
    std::set<std::int64_t> own{};
    // The time of the last attempted write. After the clock was set back, it precedes `written`.
    std::int64_t attempted = kLatest;
    // A later file in a former timeline shows that its writer still runs, unless a wrong clock dated it before.
    std::int64_t former_until = 0;
    std::set<std::int64_t> dated_ahead{};

    std::int64_t listed_at = 0;
    std::int64_t listed_all_at = 0;
    std::int64_t sighted_at = 0;
  };

  std::int64_t Now() const { return deps_.metadata.wall_clock.Now().count(); }
  bool HasPassed(std::chrono::seconds span, std::int64_t since) const;
  Result<Writers> ReadRecorded() const;
  Status Record(const KeyValues& values) const;
  Result<bool> IsCurrent(Term term) const;
  Result<bool> IsOfAnotherHistory(const ManifestFileName& newest, const ManifestFileName& name,
                                  const ManifestFile& file, const Writers& recorded) const;
  Result<ManifestFileName> Write(const ManifestFileName& name, ManifestFile file,
                                 const ManifestFileName* before) const;

  void NoteFormer(const Manifests& names, std::int64_t now) QUORATE_REQUIRES(mutex_);
  bool Leads() const QUORATE_REQUIRES(mutex_);
  bool IsForeign(const ManifestFileName& name) const QUORATE_REQUIRES(mutex_);
  Manifests FindForeign(const Manifests& names) const QUORATE_REQUIRES(mutex_);
  Status Poll(bool at_all) QUORATE_REQUIRES(mutex_);
  Status ReplaceLost(const Manifests& names, std::int64_t listed_from) QUORATE_REQUIRES(mutex_);
  Status React(const Manifests& names, const Manifests& foreign) QUORATE_REQUIRES(mutex_);
  Result<bool> WasHereBefore(const ManifestFileName& foreign) const QUORATE_REQUIRES(mutex_);
  Status RecordWriterConflict(WriterConflict::State state, const Manifests& foreign,
                              std::uint32_t timeline) QUORATE_REQUIRES(mutex_);
  Status Reclaim(const Manifests& names, const Manifests& foreign) QUORATE_REQUIRES(mutex_);
  Status CopyOwn(const Manifests& own, std::int64_t from, std::uint32_t timeline,
                 ManifestFileName& last) QUORATE_REQUIRES(mutex_);
  Status EndWriterConflict() QUORATE_REQUIRES(mutex_);

  const Deps deps_;
  std::atomic<bool> announced_{false};
  Mutex mutex_;  // Held while the target is used.
  Held held_ QUORATE_GUARDED_BY(mutex_);
  std::chrono::nanoseconds next_poll_ QUORATE_GUARDED_BY(mutex_){0};
};

}  // namespace quorate::archive
