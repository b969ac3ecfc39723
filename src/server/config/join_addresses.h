// The addresses behind the names in `join`. Calls block on the resolver.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace quorate::server {

// Returns each IP address of HOST:PORT, with the port. A name that cannot be resolved is returned as it is.
// If the name server fails, or takes over five seconds, the last good addresses count.
std::vector<std::string> ResolveAll(const std::string& address);
// The same without a deadline, and never with addresses of an earlier look-up.
std::vector<std::string> ResolveAllNow(const std::string& address);

// Finds this node in a list that all nodes share, so that it needs no `advertise`. Returns the entry that names only this
// machine, or this machine's address among several of one name. `own` are the addresses of its interfaces.
std::optional<std::string> FindOwnEntry(
    const std::vector<std::string>& join, std::uint16_t port, const std::vector<std::string>& own,
    const std::function<std::vector<std::string>(const std::string&)>& resolve = ResolveAllNow);

}  // namespace quorate::server
