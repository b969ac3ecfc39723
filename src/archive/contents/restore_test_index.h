// RestoreTestIndex keeps the records of restore tests (restore_test_records.h) in memory, ordered
// by RestoreTestRecord::since. All integer times are in seconds since 1970.
//
// The first call reads all records. Each later call reads the changed ones, so its answer reflects
// all that this node has applied. Safe from any thread. Calls read the meta partition from RocksDB, and may block or fail.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/contents/restore_test_records.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/meta/key_watch.h"
#include "cluster/metadata.h"

namespace quorate::archive {

class RestoreTestIndex {
 public:
  // `metadata` must outlive all calls.
  explicit RestoreTestIndex(const cluster::Metadata& metadata) : metadata_(metadata) {}

  // Summarizes the restore tests of the whole cluster, as far as this node knows them.
  Result<RestoreTestSummary> Summarize(std::chrono::microseconds now_unix);

  struct Mismatches {
    // The id of the archive.
    std::string archive{};
    // Repositories without a record for that archive.
    std::vector<PartitionId> unrecorded{};
    std::vector<PartitionId> deleted{};  // Records without a repository.
  };
  // Returns at most `count` mismatches of each kind.
  Result<Mismatches> FindMismatches(std::size_t count);

  // A copy of the members of RestoreTestRecord with the same names.
  struct Times {
    RestoreTestRecord::State state = RestoreTestRecord::State::kPending;
    std::int64_t since = 0;
    std::int64_t not_before = 0;

    static Times Of(const RestoreTestRecord& record) {
      return {.state = record.state, .since = record.since, .not_before = record.not_before};
    }
  };
  using Waiting = std::vector<std::pair<PartitionId, Times>>;
  // Returns all records, except those whose last attempt passed after `after` and not later than `until`.
  Result<Waiting> ListUnlessPassed(std::int64_t after, std::int64_t until);

 private:
  using ByAge = std::set<std::pair<std::int64_t, PartitionId>>;
  struct Records {
    std::string archive{};
    std::map<PartitionId, Times> times{};
    // The records whose latest attempt has passed.
    ByAge passed{};
    ByAge others{};
    std::size_t pending = 0;
    // The reasons of the records in the states kFailed and kNoSpace.
    std::map<PartitionId, std::string> reasons{};
    std::set<PartitionId> unrecorded{};
    std::set<PartitionId> deleted{};

    void Add(PartitionId partition, const RestoreTestRecord& record);
    void Remove(PartitionId partition);
  };

  Result<txn::Snapshot> CatchUp() QUORATE_REQUIRES(mutex_);
  Status ReadAll(const txn::Snapshot& meta, Records& records) const;
  void Set(Records& records, PartitionId partition, std::string_view text) const;

  const cluster::Metadata& metadata_;
  Mutex mutex_;
  std::shared_ptr<cluster::KeyWatch> watch_ QUORATE_GUARDED_BY(mutex_);
  Records records_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
