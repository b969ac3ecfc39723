// The client's side of the batch API of Git LFS. Pure. Answers come from another server, and may be anything.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/result.h"

namespace quorate::mirror {

using LfsSizes = std::map<Sha256Digest, std::uint64_t>;

struct LfsLink {
  std::string url{};                   // Empty: there is none.
  std::vector<std::string> headers{};  // "Name: value"
};

struct LfsActions {
  LfsLink transfer{};  // None: the source lacks the file, or the target has it.
  LfsLink verify{};
  int refusal = 0;  // The status with which the source refuses this file.
};

// `operation` is "download" or "upload".
std::string BatchRequest(std::string_view operation, const LfsSizes& files);
// Has an entry for each of `files`. kUnavailable: the answer is malformed, refuses an upload, or reports a fault of the whole server.
Result<std::map<Sha256Digest, LfsActions>> ParseBatchAnswer(std::string_view body,
                                                            std::string_view operation,
                                                            const LfsSizes& files);
// The output of `git-lfs-authenticate`. kUnavailable.
Result<LfsLink> ParseLfsLink(std::string_view body);
// The `message` of a refusal. Empty if it has none.
std::string LfsMessageOf(std::string_view body);

}  // namespace quorate::mirror
