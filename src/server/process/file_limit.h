// The limit of open files, and the share of it that clients may take.
#pragma once

#include <cstdint>

namespace quorate::server {

// Raises the soft limit of this process as far as the hard one allows, and returns it.
std::uint64_t RaiseFileLimit();

// How many of the `wanted` connections fit into the limit. Half of it stays for the store, packs, child processes and
// other nodes.
std::int64_t ConnectionsWithin(std::uint64_t files, std::int64_t wanted);

}  // namespace quorate::server
