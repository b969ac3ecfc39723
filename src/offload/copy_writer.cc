#include "offload/copy_writer.h"

#include <memory>
#include <string_view>

#include "base/fault_point.h"
#include "offload/records.h"

namespace quorate::offload {
namespace {

Result<bool> TakesNewUsers(const txn::Snapshot& meta, const Copy& copy) {
  for (const std::string_view prefix : {kUnusedKeys, kRetiredKeys, kDeletedKeys}) {
    if (QUORATE_TRY(meta.FindKey(KeyOf(prefix, copy)))) {
      return false;
    }
  }
  return true;
}

}  // namespace

Result<archive::BucketCopy> CopyWriter::Store(txn::LfsFile file,
                                              const archive::ProduceBytes& produce) {
  std::shared_ptr<const void> hold = holds_.Take(file.id);
  const txn::Snapshot meta = QUORATE_TRY(place_.AwaitMeta());
  if (file.size == 0 || QUORATE_TRY(meta.FindKey(kRecallKey))) {
    return archive::BucketCopy();
  }
  file.copy = 1;
  while (!QUORATE_TRY(TakesNewUsers(meta, place_.files.CopyOf(file)))) {
    ++file.copy;
  }
  // The key precedes the write, so that a purge looks for the copy.
  if (!QUORATE_TRY(meta.FindKey(kUsedKey))) {
    KeyBatch batch(place_.node.meta(), place_.cancelled);
    QUORATE_TRY(batch.Set(kUsedKey, "1"));
    QUORATE_TRY(batch.Flush());
  }
  std::string checksums = QUORATE_TRY(Ensure(meta, file, produce));
  return archive::BucketCopy{
      .number = file.copy, .checksums = std::move(checksums), .hold = std::move(hold)};
}

Status CopyWriter::Repair(const txn::LfsFile& file, const archive::ProduceBytes& produce) {
  const std::shared_ptr<const void> hold = holds_.Take(file.id);
  const Copy copy = place_.files.CopyOf(file);
  const txn::Snapshot meta = QUORATE_TRY(place_.AwaitMeta());
  if (!QUORATE_TRY(meta.FindKey(KeyOf(kDamagedKeys, copy)))) {
    return Ok();
  }
  QUORATE_TRY(Ensure(meta, file, produce));
  // A purge may have read the holds just before this one was taken.
  return QUORATE_TRY(QUORATE_TRY(place_.AwaitMeta()).FindKey(KeyOf(kDeletedKeys, copy)))
             ? place_.files.plain().Remove(copy.path())
             : Ok();
}

// A folder that has lost its mount would take the file, and keep it on one node's disk.
Status CopyWriter::CheckOwnership() {
  QUORATE_TRY(ownership_.CheckLast());
  return place_.files.is_folder() ? ownership_.Check() : Ok();
}

Result<std::string> CopyWriter::Ensure(const txn::Snapshot& meta, const txn::LfsFile& file,
                                       const archive::ProduceBytes& produce) {
  const Copy copy = place_.files.CopyOf(file);
  const auto verify = [&] {
    return place_.files.Verify(copy, [this](std::string_view) { return place_.CheckRunning(); });
  };
  QUORATE_TRY(CheckOwnership());
  Result<std::string> intact = verify();
  if (!intact && intact.error().code() == Code::kCorruption) {
    QUORATE_TRY(place_.files.Write(file, produce));
    QUORATE_FAULT("offload.after_write");
    intact = verify();
  }
  if (!intact) {
    return archive::AsBucketFailure(Error(Code::kUnavailable, intact.error().message()));
  }
  QUORATE_TRY(CheckOwnership());
  if (QUORATE_TRY(meta.FindKey(KeyOf(kDamagedKeys, copy)))) {
    place_.logger.Info("LFS file repaired in the bucket", {{"file", file.id.ToHex()}});
    KeyBatch batch(place_.node.meta(), place_.cancelled);
    QUORATE_TRY(batch.Set(KeyOf(kDamagedKeys, copy), std::nullopt));
    QUORATE_TRY(batch.Flush());
  }
  return intact;
}

}  // namespace quorate::offload
