// What one entry of the log does to user keys, for those that keep copies of them.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace quorate::txn {

struct KeyUpdate {
  std::string key;
  std::optional<std::string> value{};   // Nothing: the key was removed.
  std::optional<std::string> before{};  // Only a KeyObserver and a transaction have it.
};

// Gets all updates of one entry at once, so that a copy never shows a part of a transaction.
using KeyObserver = std::function<void(Lsn lsn, const std::vector<KeyUpdate>& updates)>;

}  // namespace quorate::txn
