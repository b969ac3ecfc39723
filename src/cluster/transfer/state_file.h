// The records of a partition as one file, so that a Transfer can read them ahead.
//
// They are in the order of their keys. Each has the sizes of key and value (4 bytes each, big-endian),
// the key without the partition, and the value.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "kv/store.h"

namespace quorate::cluster {

inline constexpr std::string_view kStateFile = "state";

// StateFile renders pieces on demand, and remembers one key for each piece. Safe from any thread.
class StateFile {
 public:
  // `view` must not change, and must outlive this object.
  StateFile(const kv::Reader& view, StorageId storage_id);

  // Returns fewer than `length` bytes only at the end. Blocks.
  Result<std::string> Read(std::uint64_t offset, std::uint64_t length);

 private:
  std::pair<std::uint64_t, std::string> FindMark(std::uint64_t offset);

  const kv::Reader& view_;
  std::string prefix_;
  std::string end_;

  Mutex mutex_;
  // Maps an offset to a key. The first record at or after that key begins at the offset.
  std::map<std::uint64_t, std::string> marks_ QUORATE_GUARDED_BY(mutex_);
};

// Removes the whole records from the front of `bytes`, and returns their keys and values.
std::vector<std::pair<std::string, std::string>> TakeStateRecords(std::string& bytes);

}  // namespace quorate::cluster
