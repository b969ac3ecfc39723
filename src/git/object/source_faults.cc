#include "git/object/source_faults.h"

#include <algorithm>
#include <array>
#include <string>

#include "git/object/fsck_levels.h"

namespace quorate::git {

std::vector<std::string_view> AdmissibleFlawsIn(std::string_view refusal) {
  std::vector<std::string_view> ids;
  for (const FsckMessage& flaw : kFsckMessages) {
    if (flaw.kind != FsckKind::kUnreadable &&
        refusal.contains(std::string(" ").append(flaw.id).append(": "))) {
      ids.push_back(flaw.id);
    }
  }
  return ids;
}

LfsFault JudgeLfsBatch(int status) {
  // A server of static files answers 405 to each POST.
  constexpr std::array kOfNoApi = {404, 405, 410, 501};
  return std::ranges::count(kOfNoApi, status) > 0 ? LfsFault::kNoApi : LfsFault::kServerFails;
}

// 403 and 500 are not among the faults of the server, because stores also answer so for a single lost file.
LfsFault JudgeLfsFile(int status) {
  constexpr std::array kOfServer = {401, 407, 408, 429, 502, 503, 504, 509};
  if (status / 100 == 3 || std::ranges::count(kOfServer, status) > 0) {
    return LfsFault::kServerFails;
  }
  if (status == 404 || status == 410) {
    return LfsFault::kFileLost;
  }
  // 422: the pointer has a wrong size.
  return status < 400 || status == 422 ? LfsFault::kFileNotIntact : LfsFault::kFileRefused;
}

std::string_view DescribeLfsFault(LfsFault fault) {
  return fault == LfsFault::kFileLost || fault == LfsFault::kNoApi
             ? "the source does not have it"
             : "the source does not send it intact";
}

}  // namespace quorate::git
