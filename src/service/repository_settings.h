// Reads the settings of a repository from a snapshot.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "git/config/repository_settings.h"
#include "service/read_repository.h"
#include "txn/snapshot.h"

namespace quorate::service {

// One short scan of the store, which takes a few microseconds. It blocks if the store must read the
// disk. All repositories without a configuration share one value. kCorruption: a record cannot be
// read.
Result<git::SharedSettings> ReadSettings(const txn::Snapshot& snapshot, RepositoryId repository,
                                         const ConfigOverlay* overlay = nullptr);
inline Result<git::SharedSettings> ReadSettings(const RepositoryView& view) {
  return ReadSettings(view.snapshot, view.info.id, view.overlay);
}

// kConflict: the repository has only a part of its history so far, and must not be copied.
Status CheckNotImporting(const git::RepositorySettings& settings);

}  // namespace quorate::service
