// The permissions of the data directory. It holds all repositories and the secrets of webhooks. The
// files in it follow the umask, so the directory itself must keep other accounts out.
#pragma once

#include <string>

#include "base/result.h"

namespace quorate::server {

// Creates the directory with mode 0700, and missing parents with the usual mode. An empty directory,
// such as the top of a new disk, loses its permissions for others. Any other directory stays as it
// is, because an operator may have named the wrong one.
Status CreatePrivateDirectory(const std::string& path);

// For a directory that a node has opened: removes the permissions of others from it, and from its
// folders that may be on other disks. Skips those that this account may not change.
void CloseToOthers(const std::string& data);

// Whether accounts other than its owner and its group may enter it.
bool IsOpenToOthers(const std::string& path);

// A process of root continues as the owner of the directory. Opening the store writes files, and the server could not read
// those of root.
Status BecomeOwnerOf(const std::string& data);

}  // namespace quorate::server
