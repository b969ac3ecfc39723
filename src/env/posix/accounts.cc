#include "env/posix/accounts.h"

#include <pwd.h>

#include <array>

namespace quorate::env {

std::optional<std::string> FindAccount(uid_t uid) {
  std::array<char, 4096> buffer{};
  passwd entry{};
  passwd* found = nullptr;
  const int failed = ::getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &found);
  return failed == 0 && found != nullptr ? std::optional<std::string>(found->pw_name)
                                         : std::nullopt;
}

}  // namespace quorate::env
