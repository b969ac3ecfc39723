// DiskFault is a reason why a node must not run on its data directory. Explain() adds the command that brings it back.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace quorate::cluster {

struct DiskFault {
  enum class Kind : std::uint8_t {
    kLabel,       // VERSION or a mark is wrong. No data is known to be lost.
    kForeign,     // A volume belongs to another node.
    kObjects,     // A volume with objects is empty or older than the store.
    kOlderStore,  // The store lacks writes that were durable.
    kStore,       // The store is missing, or cannot be read.
  };
  Kind kind;
  std::string what;

  // Returns true if the process lacks a permission or a resource, so that the data may be intact.
  bool IsOfProcess() const;
  // Returns a kCorruption error that names the remedy. `can_rejoin` means that the other nodes have
  // a majority without this one.
  Error Explain(const std::string& data, bool can_rejoin) const;
};

// Returns whether an error from opening the store is a fault of the store. A held lock and a full
// disk are no reasons to replace the store.
inline bool IsFaultOfStore(const Error& error) {
  return error.code() != Code::kAlreadyExists && error.code() != Code::kResourceExhausted;
}

}  // namespace quorate::cluster
