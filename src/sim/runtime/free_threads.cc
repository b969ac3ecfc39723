// In the place of turns_libc.cc where a sanitizer replaces the same functions, and wants to see threads run
// beside each other.
#include "sim/runtime/turns.h"

namespace quorate::sim {

Turns* BeginTurns(std::uint64_t /*seed*/) {
  return nullptr;
}

}  // namespace quorate::sim
