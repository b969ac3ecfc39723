// Applier writes committed entries into the store in log order, many in one unsynced batch. It
// makes the objects of a batch readable before it writes the batch.
//
// Runs on the storage strand and blocks. One call at a time; a call ends with its callback. After a
// crash the store has a prefix of the writes, and the log delivers the rest again.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "kv/group_writer.h"
#include "kv/store.h"
#include "log/log_manager.h"
#include "objects/pack_installer.h"
#include "txn/internal/apply/applied_position.h"
#include "txn/internal/formats/log_record.h"
#include "txn/internal/formats/state_batch.h"
#include "txn/internal/unsafe_options.h"
#include "txn/key_update.h"

namespace quorate::txn::internal {

using LocalPacks = std::vector<std::unique_ptr<objects::QuarantinedPack>>;

// Called after each change that was put into a batch. May be empty.
using OnStaged = std::function<void()>;

// A committed entry on its way to the store.
struct ApplyItem {
  consensus::Entry entry;
  std::optional<LogRecord> record;  // The decoded entry, if a caller has it already.
  LocalPacks locals;                // This node's copies of its packs, in order; or empty.
  std::chrono::nanoseconds committed_at{0};
};

// Puts the changes of the entry `lsn` into `state`. It installs no pack.
Status StageChanges(const LogRecord& record, Lsn lsn, StateBatch& state,
                    const UnsafeOptions& testing, const OnStaged& on_staged = {});
// Whether StageChanges() has failed because the entry was made for another state.
bool IsMismatch(const Error& error);

class Applier {
 public:
  using ApplyDone = Callback<Status, std::vector<ApplyItem>>;

  // `states` writes into the store, and `applied` learns of it. If `packs` is null, an entry with a
  // pack is corruption.
  Applier(StorageId storage_id, kv::Store& store, kv::GroupWriter& states,
          objects::PackInstaller* packs, std::shared_ptr<AppliedPosition> applied,
          const UnsafeOptions& testing = {}, KeyObserver on_keys = {})
      : storage_id_(storage_id),
        store_(store),
        states_(states),
        packs_(packs),
        applied_(std::move(applied)),
        testing_(testing),
        on_keys_(std::move(on_keys)),
        state_(storage_id, store) {}

  Applier(const Applier&) = delete;
  Applier& operator=(const Applier&) = delete;

  // Applies all items, or those before the first failure: AppliedPosition::written() tells how far.
  // `done` gets the items back, on the thread that wrote the last batch, while the applier still
  // exists.
  //   kCorruption          an entry does not fit the state, or a pack is damaged or missing
  //   kResourceExhausted   the disk has no space for a pack; the same items may be tried again
  //   others               the store or the file system failed; do not try again
  void Apply(std::vector<ApplyItem> items, ApplyDone done, const OnStaged& on_staged = {});

 private:
  Status Stage(std::vector<ApplyItem>& items, const OnStaged& on_staged);
  Status StageEntry(ApplyItem& item, const OnStaged& on_staged);
  Status InstallPacks(ApplyItem& item);
  Status Flush();
  Status Written(Position position, const Status& written);

  Status InstallLate(std::vector<ApplyItem>& items);  // injected_bugs.cc

  const StorageId storage_id_;
  kv::Store& store_;
  kv::GroupWriter& states_;
  objects::PackInstaller* const packs_;
  const std::shared_ptr<AppliedPosition> applied_;
  const UnsafeOptions testing_;
  const KeyObserver on_keys_;
  StateBatch state_;
};

}  // namespace quorate::txn::internal
