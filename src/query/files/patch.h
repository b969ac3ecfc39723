// Compares two versions of a file line by line, like `git diff`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"
#include "query/files/attributes.h"
#include "query/files/changes.h"

namespace quorate::query {

struct PatchOptions {
  enum class Whitespace : std::uint8_t { kCounts, kAmountIgnored, kIgnored };

  Whitespace whitespace = Whitespace::kCounts;
  bool words = false;                      // --word-diff=porcelain
  bool with_text = true;                   // Otherwise it only counts lines.
  std::size_t text_bytes_max = 128 << 20;  // A longer text may be cut after the next byte.
  // Compares files in UTF-16 as UTF-8. They stay binary if that would need a process. REQUIRES: not `words`.
  bool decodes_utf16 = false;
};

struct Patch {
  bool binary = false;
  // The hunks, without the header of the file. For a binary file, Git's line that says so.
  std::string text{};
  std::uint64_t added = 0;  // Lines; with `words`, runs of words.
  std::uint64_t removed = 0;
  MemoryCharge memory{};               // Of a long text.
  std::string_view encoding_before{};  // Static. Empty unless that side was decoded.
  std::string_view encoding_after{};
};

// A file that is larger than this counts as binary.
inline constexpr std::uint64_t kTextBytesMax = 50 << 20;

// Words, and the headers of hunks for most diff drivers, need a process.
Result<Patch> MakePatch(Repo& repo, Attributes& attributes, const Change& change,
                        const PatchOptions& options);

// Git shows a change of the type as a deletion and an addition.
std::vector<Change> SplitTypeChange(const Change& change);

}  // namespace quorate::query
