// A stamped key gets its name when its entry is applied, so such keys sort in the order of their
// commits, and transactions add them without conflicts. docs/formats/state.md.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace quorate::txn {

inline constexpr std::size_t kStampIndexMax = 0xff'ffff;
inline constexpr std::size_t kStampBytes = 22;

// Returns the LSN and the index in hexadecimal.
std::string StampOf(Lsn lsn, std::size_t index);

// Returns the name that a stamped key has in its transaction and in its entry.
std::string UnstampedKey(std::string_view transaction_id, std::size_t index,
                         std::string_view prefix);
// Returns the name under which the entry at `lsn` stores `key`. Other keys keep their names.
std::string StoredKeyOf(const std::string& key, Lsn lsn);

}  // namespace quorate::txn
