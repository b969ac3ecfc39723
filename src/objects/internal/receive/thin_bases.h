// ThinBases completes a thin pack: it appends each base from the store to the pack's file, as
// `git index-pack --fix-thin` does. The entries that the client sent keep their bytes.
//
// Find() and Add() are safe from any thread. Calls block.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "git/pack/delta_resolver.h"
#include "objects/internal/receive/buffered_sink.h"
#include "objects/internal/receive/stored_versions.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

class ThinBases {
 public:
  // `path` is the file of `pack`. The references outlive the object.
  ThinBases(StoreContext& context, const StoredVersions& stored, git::ScannedPack& pack,
            std::string path);

  // Implements git::DeltaWork::find_base, and appends the base unless it has done so before.
  Result<std::optional<git::OutsideBase>> Find(const git::ObjectId& id);
  Status Add(const git::ObjectId& id, const SharedObject& object);
  // Adds the appended objects to the pack's entries, and corrects its header and checksum.
  Status Finish();

 private:
  Status Append(std::string_view bytes) QUORATE_REQUIRES(mutex_);
  Status WriteChecksum() const;

  StoreContext& context_;
  const StoredVersions& stored_;
  git::ScannedPack& pack_;
  const std::string path_;

  Mutex mutex_;
  std::uint64_t
      written_;  // The offset up to which `sink_` has written. The sink uses it under the mutex.
  BufferedSink sink_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t end_ QUORATE_GUARDED_BY(mutex_);
  absl::flat_hash_set<git::ObjectId> ids_ QUORATE_GUARDED_BY(mutex_);
  std::vector<git::ScannedEntry> entries_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
