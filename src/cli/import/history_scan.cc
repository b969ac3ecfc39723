#include "cli/import/history_scan.h"

#include <fmt/format.h>

#include <charconv>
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

// Reads the output of `git cat-file --batch`: for each blob "SIZE ID PATH", and its bytes.
class SmallBlobReader {
 public:
  void Feed(std::string_view piece) {
    held_ += piece;
    std::string_view rest = held_;
    while (TakeBlob(rest)) {
    }
    held_.erase(0, held_.size() - rest.size());
  }
  HistoryScan Take() { return std::move(scan_); }

 private:
  bool TakeBlob(std::string_view& rest) {
    const std::size_t end = rest.find('\n');
    if (end == std::string_view::npos) {
      return false;
    }
    const std::string_view line = rest.substr(0, end);
    if (line.find(' ') == line.rfind(' ')) {  // "ID missing", for which `git rev-list` fails.
      rest.remove_prefix(end + 1);
      return true;
    }
    std::size_t size = 0;
    std::from_chars(line.data(), line.data() + line.size(), size);
    if (rest.size() < end + size + 2) {
      return false;
    }
    const std::string_view named = line.substr(line.find(' ') + 1);
    OnBlob(named.substr(named.find(' ') + 1), rest.substr(end + 1, size));
    rest.remove_prefix(end + size + 2);
    return true;
  }

  void OnBlob(std::string_view path, std::string_view content) {
    scan_.had_lfs_config = scan_.had_lfs_config || path == ".lfsconfig";
    const std::optional<git::LfsPointer> pointer = git::ParseLfsPointer(content);
    if (pointer && pointer->size > 0 && seen_.emplace(pointer->id, pointer->size).second) {
      scan_.lfs_files.push_back(
          {.id = pointer->id.ToHex(), .size = pointer->size, .path = std::string(path)});
    }
  }

  std::string held_;
  std::set<std::pair<Sha256Digest, std::uint64_t>> seen_;
  HistoryScan scan_;
};

Result<HistoryScan> ScanTips(const GitFolder& folder, std::span<const NamedTip> tips) {
  if (tips.empty()) {
    return HistoryScan();
  }
  const auto walk = QUORATE_TRY(GitProcess::Start(
      folder.Call({"rev-list", "--objects", "--filter=object:type=blob",
                   fmt::format("--filter=blob:limit={}", git::kLfsPointerBytesEnd),
                   "--filter-provided-objects", "--stdin"},
                  TipLines(tips))));
  const auto blobs = QUORATE_TRY(GitProcess::Start(
      folder.Call({"cat-file", "--buffer", "--batch=%(objectsize) %(objectname) %(rest)"}),
      walk.get()));
  SmallBlobReader reader;
  for (std::string piece = QUORATE_TRY(blobs->Read()); !piece.empty();
       piece = QUORATE_TRY(blobs->Read())) {
    reader.Feed(piece);
  }
  QUORATE_TRY(blobs->Finish());
  QUORATE_TRY(walk->Finish());
  return reader.Take();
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
