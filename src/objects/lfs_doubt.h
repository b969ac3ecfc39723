// A doubted LFS file has failed a check, so a download hashes it before it sends the first byte.
//
// The mark is a modification time. That belongs to the file and not to its name, so it holds at once for all forks that
// link the file, and ends for each when an intact file takes its place. A mark that cannot be written or is lost in a
// crash is set again by the next reader that meets the damage.
//
// Safe from any thread. Calls block.
#pragma once

#include <string>

namespace quorate::objects {

void DoubtLfsFile(const std::string& path);
bool IsLfsFileDoubted(const std::string& path);
// The file has its hash after all.
void TrustLfsFile(const std::string& path);

}  // namespace quorate::objects
