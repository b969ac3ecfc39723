// Archiver writes every change that this node leads into an archive, some seconds after it was committed.
//
//   repositories/PARTITION/   segments (segment.h): the changes of a repository, and their objects
//   server/                   the keys of the meta partition (server_records.h)
//
// The archive itself says how far it is, so the next leader goes on there. Two leaders at once may write the
// same changes twice, which restores do not mind.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "archive/archive_files.h"
#include "archive/segment.h"
#include "archive/segment_chain.h"
#include "archive/server_records.h"
#include "base/mutex.h"
#include "changefeed/follow_loop.h"
#include "cluster/node.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/random.h"
#include "env/strand.h"

namespace quorate::archive {

class Archiver final : public changefeed::Follower {
 public:
  // All outlive it.
  struct Deps {
    cluster::Node& node;
    env::StrandPool& pool;  // May block. Of its own.
    env::FileSystem& files;
    env::Timers& timers;
    const env::Clock& clock;
    env::Random& random;
    env::Logger& logger;
    env::Metrics& metrics;
  };
  Archiver(ArchiveFiles files, const Deps& deps);

  void Start() { loop_.Start(); }
  // Ends what is under way. Blocks.
  void Stop();
  // Of the repositories that this node leads, or led when they were closed. Safe from any thread.
  cluster::ArchiveDescription Describe() const;

 private:
  bool Prepare() override;
  std::vector<std::string> NamesFor(const std::string& repository) const override;
  Result<changefeed::FollowProgress> Follow(const std::string& repository,
                                            const std::string& name) override;
  Result<std::optional<std::int64_t>> FindDue(const cluster::StoredRepository& repository,
                                              const std::string& name) override;

  Status CheckArchive();
  Status StoreId(const std::optional<std::string>& before, const std::string& value);
  Status CheckMounted() const;
  Result<SegmentChain> FindChain(PartitionId partition);
  Status ArchiveServer();
  Result<changefeed::FollowProgress> ArchiveRepository(cluster::Repository& repository);
  struct Draft {
    Segment segment{};  // Without its pack.
    bool all = false;   // Nothing follows it.
    bool lacks =
        false;  // Objects were removed meanwhile. An older segment behind it may build on them.
  };
  static Result<Draft> ReadDraft(cluster::Repository& repository, const txn::Snapshot& snapshot,
                                 Lsn after, std::size_t changes_max);
  Status WriteSegment(cluster::Repository& repository, const txn::Snapshot& snapshot, Draft draft);
  changefeed::FollowProgress JoinSegments(cluster::Repository& repository);
  void Note(std::string_view name, const Status& done);
  void NoteWaiting();
  std::uint64_t SecondsBehind() const QUORATE_REQUIRES(mutex_);
  std::int64_t Now() const { return deps_.clock.WallUnix() / std::chrono::seconds(1); }

  ArchiveFiles files_;
  const Deps deps_;
  env::Gauge& failing_;
  env::Gauge& behind_;
  env::Counter& segments_;
  std::stop_source cancelled_;

  // Used within Prepare() alone.
  bool usable_ = false;
  std::int64_t next_check_ = 0;
  ServerRecords written_;
  Position written_at_{};

  std::atomic<bool> joining_{false};

  mutable Mutex mutex_;                        // Guards what follows, but the loop.
  std::string id_ QUORATE_GUARDED_BY(mutex_);  // Of the archive.
  std::map<PartitionId, SegmentChain> chains_
      QUORATE_GUARDED_BY(mutex_);  // Of the repositories that this node archives.
  std::map<std::string, std::string> failures_
      QUORATE_GUARDED_BY(mutex_);  // Why what is not archived; by what.
  std::map<PartitionId, Lsn> archived_ QUORATE_GUARDED_BY(mutex_);  // Up to where.
  std::map<std::string, std::int64_t> waiting_
      QUORATE_GUARDED_BY(mutex_);  // Since when changes wait; by repository.
  changefeed::FollowLoop loop_;    // Last: its tasks use the others.
};

// The segments of a partition.
Result<std::vector<SegmentRange>> ListSegments(const ArchiveFiles& files, PartitionId partition);
// Where they are, with a final slash. The file of a segment is its range and kSegmentEnding.
std::string FolderOf(PartitionId partition);
inline constexpr std::string_view kSegmentEnding = ".changes";

}  // namespace quorate::archive
