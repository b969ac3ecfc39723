// Closes files and folders to other accounts, whatever the umask is. Errors are ignored, because some file systems have no
// permissions or owners. Calls block.
#pragma once

#include <string>

namespace quorate::env {

// Removes all permissions of the group and of others. Does not follow a symbolic link.
void MakePrivate(const std::string& path);

// In a process of root, gives a path of root to the account that owns `model`. That account could not read it otherwise.
void GiveToOwnerOf(const std::string& model, const std::string& path);

}  // namespace quorate::env
