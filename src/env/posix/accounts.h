// The accounts of this machine.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

namespace quorate::env {

// Returns its name. May block on a directory service.
std::optional<std::string> FindAccount(uid_t uid);

}  // namespace quorate::env
