#include "cli/import/history_scan.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/git_process.h"
#include "git/object/lfs_pointer.h"
#include "git/object/small_blobs.h"

namespace quorate::cli {
namespace {

using NamedTip = std::pair<std::string, std::string>;

std::string TipLines(std::span<const NamedTip> tips) {
  std::string lines;
  for (const NamedTip& tip : tips) {
    lines += tip.second + "\n";
  }
  return lines;
}

std::vector<NamedTip> TipsOf(const RefListing& listing) {
  std::vector<NamedTip> tips(listing.refs.begin(), listing.refs.end());
  if (listing.is_detached()) {
    tips.emplace_back("HEAD", listing.head);
  }
  return tips;
}

Result<HistoryScan> ScanTips(const GitFolder& folder, std::span<const NamedTip> tips) {
  if (tips.empty()) {
    return HistoryScan();
  }
  const auto walk = QUORATE_TRY(
      GitProcess::Start(folder.Call(git::SmallBlobReader::ListArguments(), TipLines(tips))));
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
  return scan;
}

// Halves the tips until it has the broken ones.
void SkipBrokenTips(const GitFolder& folder, std::span<const NamedTip> tips, RefListing& listing) {
  const Result<std::string> walked =
      folder.Run({"rev-list", "--objects", "--quiet", "--stdin"}, TipLines(tips));
  if (walked) {
    return;
  }
  if (tips.size() == 1) {
    listing.Skip(tips.front().first, "its history is broken: " + walked.error().message(),
                 /*is_missing=*/true);
    return;
  }
  SkipBrokenTips(folder, tips.first(tips.size() / 2), listing);
  SkipBrokenTips(folder, tips.subspan(tips.size() / 2), listing);
}

}  // namespace

Result<HistoryScan> ScanHistory(const GitFolder& folder, RefListing& listing) {
  const std::vector<NamedTip> tips = TipsOf(listing);
  Result<HistoryScan> scan = ScanTips(folder, tips);
  if (scan) {
    return scan;
  }
  SkipBrokenTips(folder, tips, listing);
  const std::vector<NamedTip> whole = TipsOf(listing);
  return whole.size() == tips.size() || whole.empty() ? std::move(scan) : ScanTips(folder, whole);
}

}  // namespace quorate::cli
