#include "mirror/lfs_config.h"

#include <algorithm>
#include <cstddef>
#include <set>

#include "git/object/parsed_object.h"
#include "query/common/repo.h"
#include "service/lfs/other_store.h"

namespace quorate::mirror {
namespace {

// Each version costs a process, so it returns only the first few.
Result<std::set<std::string>> FindVersionsOfLfsConfig(service::ScratchRepository& scratch,
                                                      std::string_view repository,
                                                      const RefValues& refs) {
  constexpr std::size_t kVersionsMax = 32;
  const auto is_branch = [](const auto& ref) { return ref.first.starts_with("refs/heads/"); };
  const bool has_branches = std::ranges::any_of(refs, is_branch);
  const auto feed = [&](const query::Sink& input) -> Status {
    for (const auto& ref : refs) {
      QUORATE_TRY(is_branch(ref) || !has_branches ? input(ref.second + ":.lfsconfig\n") : Ok());
    }
    return Ok();
  };
  std::set<std::string> blobs;
  QUORATE_TRY(scratch.Run(
      {.repository = repository,
       .arguments = {"cat-file", "--buffer", "--batch-check=%(objecttype) %(objectname)"},
       .feed = feed},
      query::RecordSplitter('\n', [&blobs](std::string_view line) {
        if (git::TakePrefix(line, "blob ") && blobs.size() < kVersionsMax) {
          blobs.emplace(line);
        }
        return Ok();
      })));
  return blobs;
}

}  // namespace

Result<bool> NamesOtherLfsServer(service::ScratchRepository& scratch, std::string_view repository,
                                 const RefValues& refs) {
  bool is_other = false;
  for (const std::string& blob : QUORATE_TRY(FindVersionsOfLfsConfig(scratch, repository, refs))) {
    // Git fails for a malformed file, which clients cannot read either.
    QUORATE_TRY(scratch.Try({.repository = repository,
                             .arguments = {"config", "--no-includes", "--blob=" + blob, "--null",
                                           "--get-regexp", R"(^(lfs\.url|remote\..*\.lfsurl)$)"}},
                            query::RecordSplitter('\0', [&](std::string_view entry) {
                              TakeLine(entry);
                              is_other = is_other || (!entry.empty() &&
                                                      service::IsOtherLfsServer(
                                                          scratch.access(), std::string(entry)));
                              return Ok();
                            })));
  }
  return is_other;
}

}  // namespace quorate::mirror
