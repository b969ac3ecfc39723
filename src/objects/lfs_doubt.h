// A doubted LFS file has failed a check, so a download hashes it before it sends the first byte.
//
// The mark is a special modification time, which belongs to the file and not to its name. So the mark applies at once
// to all forks that link the file, and ends for each fork when an intact file takes its place. If a mark cannot be
// written or is lost in a crash, the next reader that meets the damage sets it again.
//
// Safe from any thread. Calls block.
#pragma once

#include <string>

namespace quorate::objects {

void DoubtLfsFile(const std::string& path);
bool IsLfsFileDoubted(const std::string& path);
// Removes the mark from a file that matches its hash after all.
void TrustLfsFile(const std::string& path);

}  // namespace quorate::objects
