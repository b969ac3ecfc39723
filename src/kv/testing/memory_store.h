// MemoryStore: a Store in memory that loses unsynced data when a test makes it crash.
//
// It keeps the durable image and one image for each later batch; they share their structure.
// Crash() returns to one of them, so the store then holds a prefix of the batches, as kv::Store
// promises. Snapshots are O(1).
//
// Safe from any thread. A test injects faults between calls, or while a sync waits in its hook.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include "base/testing/prng.h"
#include "kv/store.h"
#include "kv/testing/persistent_map.h"
#include "kv/write_numbers.h"

namespace quorate::kv {

class MemoryStore final : public Store, public WriteNumbers {
 public:
  MemoryStore() = default;

  Result<std::optional<std::string>> Get(Family family, std::string_view key) const override;
  std::unique_ptr<Iterator> NewIterator(Family family, std::string_view lower,
                                        std::string_view upper) const override;
  Status Write(WriteBatch batch, WriteOptions options) override;
  std::shared_ptr<const Snapshot> TakeSnapshot() const override;
  std::uint64_t newest() const override;
  std::uint64_t synced() const override;

  // Loses all unsynced batches except the first `keep_unsynced`, and ends all injected failures.
  // Earlier snapshots keep their contents.
  void Crash(std::size_t keep_unsynced);
  // Keeps a random number of them.
  void Crash(Prng& prng);
  // What the next process would find after such a crash. This store continues as it is.
  std::unique_ptr<MemoryStore> CopyAsAfterCrash(std::size_t keep_unsynced) const;

  // The next write (or the next one with sync) fails with kInternal, and then every write until
  // Crash(). A failed write has no effect. After a failed sync, the crash decides whether the batch
  // remains.
  void FailNextWrite();
  void FailNextSync();
  // Called before each write. The write fails as with FailNextWrite() unless it returns true. Null:
  // no hook.
  void SetWriteGate(std::function<bool()> gate);
  // A write failed, and every other write fails until Crash().
  bool broken() const;
  // While true, a write fails with kResourceExhausted, and then every write until Crash(). A crash
  // does not make space.
  void SetDiskFull(bool full);
  // Runs inside each sync, when the batch is visible and not yet durable; it may block. Null: none.
  void SetSyncHook(std::function<void()> hook);
  // Overwrites one value in every image, synced or not. Simulates damage on disk.
  void Damage(Family family, std::string_view key, std::string value);

  std::uint64_t syncs() const;
  std::uint64_t writes() const;
  std::size_t unsynced() const;

 private:
  using Image = std::array<PersistentMap, kFamilies>;
  class MemoryIterator;
  class MemorySnapshot;

  static void ApplyChange(Image& image, WriteBatch::Change change);
  Image current() const;
  bool PassesGate() const;
  Status BeginWrite(bool sync, bool passes);

  mutable std::mutex mutex_;
  std::mutex sync_mutex_;        // Held during a sync and locked before mutex_: one at a time.
  std::deque<Image> images_{1};  // The durable one, then one for each unsynced batch.
  std::uint64_t dropped_ = 0;    // Images that were removed from the front; numbers stay stable.
  std::uint64_t crashes_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t writes_ = 0;
  bool fail_next_write_ = false;
  bool fail_next_sync_ = false;
  bool broken_ = false;
  bool full_ = false;
  std::function<void()> sync_hook_;
  std::function<bool()> write_gate_;
};

}  // namespace quorate::kv
