// NetworkRange: an address such as "10.0.0.7" or "fd00::7", or all that begin with the same bits, such as
// "10.0.0.0/8". A value type.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace quorate {

class NetworkRange {
 public:
  // kInvalidArgument: `text` is not an address, with or without the number of bits.
  static Result<NetworkRange> Parse(std::string_view text);

  // Also for an IPv4 address that is written as IPv6, "::ffff:10.0.0.7". False for what is not an address.
  bool Contains(std::string_view address) const;

 private:
  using Bytes = std::array<std::uint8_t, 16>;  // IPv4 as "::ffff:a.b.c.d".

  NetworkRange(const Bytes& first, int bits) : first_(first), bits_(bits) {}

  Bytes first_;
  int bits_;
};

}  // namespace quorate
