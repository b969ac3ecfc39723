// A client can choose the transaction id of its push, in a field of its request or with the
// push option `transaction=...`. The id has 32 hexadecimal digits.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::service {

// Returns the 16 raw bytes. kInvalidArgument: not 32 hexadecimal digits.
Result<std::string> ParseTransactionId(std::string_view hex);

// Returns the id that the client chose, or nothing. kInvalidArgument: an id is malformed, or there
// are two different ones.
Result<std::optional<std::string>> NamedTransaction(std::string_view field,
                                                    const std::vector<std::string>& push_options);

}  // namespace quorate::service
