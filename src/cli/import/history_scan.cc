#include "cli/import/history_scan.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cli/common/git_process.h"
#include "cli/import/broken_tips.h"
#include "git/object/lfs_pointer.h"
#include "git/object/small_blobs.h"

namespace quorate::cli {
namespace {

std::string TipLines(const RefListing& listing) {
  std::string lines;
  for (const auto& [name, id] : listing.Tips()) {
    lines += id + "\n";
  }
  return lines;
}

Result<HistoryScan> ScanRevisions(const GitFolder& folder, const std::string& revisions) {
  if (revisions.empty()) {
    return HistoryScan();
  }
  const auto walk =
      QUORATE_TRY(GitProcess::Start(folder.Call(git::SmallBlobReader::ListArguments(), revisions)));
  const auto blobs = QUORATE_TRY(
      GitProcess::Start(folder.Call(git::SmallBlobReader::ReadArguments()), walk.get()));
  HistoryScan scan;
  std::set<std::pair<Sha256Digest, std::uint64_t>> seen;
  git::SmallBlobReader reader([&](std::string_view path, std::string_view content) {
    scan.had_lfs_config = scan.had_lfs_config || path == ".lfsconfig";
    const std::optional<git::LfsPointer> pointer = git::ParseLfsPointer(content);
    if (pointer && pointer->size > 0 && seen.emplace(pointer->id, pointer->size).second) {
      scan.lfs_files.push_back(
          {.id = pointer->id.ToHex(), .size = pointer->size, .path = std::string(path)});
    }
    return Ok();
  });
  for (std::string piece = QUORATE_TRY(blobs->Read()); !piece.empty();
       piece = QUORATE_TRY(blobs->Read())) {
    QUORATE_TRY(reader.Feed(piece));
  }
  QUORATE_TRY(blobs->Finish());
  QUORATE_TRY(walk->Finish());
  if (!reader.unreadable().empty()) {
    return Error(Code::kInternal, "the file of the blob " + reader.unreadable() + " is damaged");
  }
  return scan;
}

}  // namespace

Result<HistoryScan> ScanHistory(const GitFolder& folder, RefListing& listing) {
  const CheckRevisions are_present = [&folder](const std::string& revisions) -> Status {
    QUORATE_TRY(folder.Run({"rev-list", "--objects", "--quiet", "--stdin"}, revisions));
    return Ok();
  };
  // Costs more, but also finds a blob whose file is damaged.
  const CheckRevisions are_readable = [&folder](const std::string& revisions) -> Status {
    QUORATE_TRY(ScanRevisions(folder, revisions));
    return Ok();
  };
  Result<HistoryScan> scan = ScanRevisions(folder, TipLines(listing));
  for (const CheckRevisions* const check : {&are_present, &are_readable}) {
    if (scan) {
      break;
    }
    SkipBrokenTips(folder, *check, listing);
    if (const std::string rest = TipLines(listing); !rest.empty()) {
      scan = ScanRevisions(folder, rest);
    }
  }
  return scan;
}

}  // namespace quorate::cli
