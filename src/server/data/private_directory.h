// The permissions of the data directory. It holds all repositories and the secrets of webhooks. The
// files in it follow the umask, so the directory itself must keep other accounts out.
#pragma once

#include <string>

#include "base/result.h"

namespace quorate::server {

// Creates the directory with mode 0700, and missing parents with the usual mode. An empty directory
// loses its permissions for others, if this account may change them. Any other directory stays as it
// is, because an operator may have opened it on purpose, or named the wrong one.
Status CreatePrivateDirectory(const std::string& path);

// Whether accounts other than its owner and its group may enter it.
bool IsOpenToOthers(const std::string& path);

// A process of root continues as the owner of the directory. Opening the store writes files, and the server could not read
// those of root.
Status BecomeOwnerOf(const std::string& data);

}  // namespace quorate::server
