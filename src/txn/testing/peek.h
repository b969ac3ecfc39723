// Lets tests look below the public interface of transactions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "objects/pack_installer.h"

namespace quorate::txn {

// Returns the packs that an entry with this data names but does not carry. Empty if it cannot be
// read.
std::vector<objects::PackRecord> PacksBesideTheLog(std::string_view data);

// Whose entry one with this data is.
struct EntryOrigin {
  std::string transaction_id;  // 16 raw bytes.
  std::string actor;
};
// Returns nullopt if it cannot be read.
std::optional<EntryOrigin> OriginOf(std::string_view data);

}  // namespace quorate::txn
