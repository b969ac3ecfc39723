// CopyWriter puts files into the bucket. A copy that it reports was read back, and has the file's id.
//
// A writer and a deleter each announce their intent before they read that of the other, so at least one of them gives way:
//
//   writer    takes a hold ─► reads the marks ─► uses a copy without a mark ─► commits its name ─► ends the hold
//   deleter   commits a mark ─► reads the holds ─► reads the names ─► deletes the copy if it has neither
//
// Safe from any thread; calls block. They fail with kCorruption only if `produce` does, or gives bytes with another id.
#pragma once

#include <string>
#include <utility>

#include "archive/format/bucket_access.h"
#include "base/result.h"
#include "offload/holds.h"
#include "offload/ownership.h"
#include "offload/place.h"

namespace quorate::offload {

class CopyWriter {
 public:
  CopyWriter(Place place, Ownership& ownership, Holds& holds)
      : place_(std::move(place)), ownership_(ownership), holds_(holds) {}

  // Finds or writes a copy that a repository may name. Returns the number 0 for an empty file, and during a recall.
  Result<archive::BucketCopy> Store(txn::LfsFile file, const archive::ProduceBytes& produce);
  // Writes the copy `file.copy` again if it has a mark of damage, and removes the mark.
  Status Repair(const txn::LfsFile& file, const archive::ProduceBytes& produce);

 private:
  // Returns the checksums of the copy.
  Result<std::string> Ensure(const txn::Snapshot& meta, const txn::LfsFile& file,
                             const archive::ProduceBytes& produce);
  Status CheckOwnership();

  const Place place_;
  Ownership& ownership_;
  Holds& holds_;
};

}  // namespace quorate::offload
