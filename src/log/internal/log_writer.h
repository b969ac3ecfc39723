// Writes the logs of all partitions, and gathers their requests into batches.
//
// Enqueue() may be called from any thread. One task at a time on the writer's strand takes the
// waiting requests, writes them with one sync and posts the completions. The next batch gathers
// meanwhile.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "env/metrics.h"
#include "kv/store.h"
#include "log/internal/log_reader.h"
#include "log/log_store.h"

namespace quorate::log {

class LogStore::Writer : public std::enable_shared_from_this<LogStore::Writer> {
 public:
  // One request, already encoded. Its steps take effect in the order of the fields.
  struct Item {
    StorageId storage_id;
    std::optional<Position> reset{};               // Drop all entries; the log is empty here.
    std::optional<Position> truncate{};            // Drop the entries up to here.
    std::optional<std::pair<Lsn, Lsn>> entries{};  // First and last of those in `changes`.
    kv::WriteBatch changes{};
    bool sync = false;
    env::Strand* strand = nullptr;  // Null: no completion.
    Callback<> done{};
  };

  Writer(kv::Store& store, std::unique_ptr<env::Strand> strand, LogStoreOptions options,
         env::Logger& logger, env::Metrics& metrics);

  void Enqueue(Item item);

  // Writes immediately, synced, ahead of the queue, and forgets the cached state of the partition.
  // With `drop_queued` it also drops the partition's queued requests. Blocks.
  Status WriteNow(StorageId storage_id, kv::WriteBatch batch, bool drop_queued);

  void JoinSyncs(std::function<void(kv::WriteBatch&)> add);

  // Waits for the running write. No write follows.
  void Close();

  Totals totals() const;

 private:
  void PostDrain();
  void Drain();
  std::vector<Item> Gather();
  Status WriteItems(std::vector<Item>& items);
  Status AddItem(Item& item, kv::WriteBatch& batch);
  static void AddEntries(Item& item, internal::Tail& tail, kv::WriteBatch& batch);
  Result<internal::Tail*> FindTail(StorageId storage_id);
  Status WriteToStore(kv::WriteBatch batch, bool sync);
  void Fail(const Error& error);

  kv::Store& store_;
  const std::unique_ptr<env::Strand> strand_;
  const LogStoreOptions options_;
  env::Logger& logger_;
  env::Counter& syncs_total_;
  env::Counter& bytes_total_;
  env::Histogram& batch_requests_;

  std::atomic<std::uint64_t> syncs_{0};
  std::atomic<std::uint64_t> batches_{0};
  std::atomic<std::uint64_t> requests_{0};

  // Held from the choice of a batch until it is in the store. Before mutex_.
  Mutex write_mutex_;
  absl::flat_hash_map<StorageId, internal::Tail> tails_;  // Under write_mutex_.
  std::function<void(kv::WriteBatch&)> joins_syncs_;      // Under write_mutex_.
  std::atomic<bool> stopped_{false};  // Closed or failed. Set under write_mutex_.

  Mutex mutex_;
  std::deque<Item> queue_;     // Under mutex_.
  bool drain_posted_ = false;  // Under mutex_.
};

}  // namespace quorate::log
