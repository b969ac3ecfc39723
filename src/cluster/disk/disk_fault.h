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

  // The process lacks a right or a resource, so the data may be intact.
  bool IsOfProcess() const;
  // kCorruption. `can_rejoin`: the other nodes have a majority without this one.
  Error Explain(const std::string& data, bool can_rejoin) const;
};

// For an error of opening the store. A lock and a full disk are no reasons to replace it.
inline bool IsFaultOfStore(const Error& error) {
  return error.code() != Code::kAlreadyExists && error.code() != Code::kResourceExhausted;
}

}  // namespace quorate::cluster
