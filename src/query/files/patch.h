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
};

struct Patch {
  bool binary = false;
  // The hunks, without the header of the file. For a binary file, Git's line that says so.
  std::string text{};
  std::uint64_t added = 0;  // Lines; with `words`, runs of words.
  std::uint64_t removed = 0;
  MemoryCharge memory{};  // Of a long text.
  // A version is larger than kTextBytesMax. As in Git, `binary` is then set, whatever the content is.
  bool too_large = false;
};

inline constexpr std::uint64_t kTextBytesMax = 50 << 20;

// Words, and the headers of hunks for most diff drivers, need a process.
Result<Patch> MakePatch(Repo& repo, Attributes& attributes, const Change& change,
                        const PatchOptions& options);

// The same for two texts that are no objects. The caller has charged them, and the patch. REQUIRES: not `words`.
Result<Patch> CompareTexts(Repo& repo, std::string_view before, std::string_view after,
                           const PatchOptions& options);

// Git shows a change of the type as a deletion and an addition.
std::vector<Change> SplitTypeChange(const Change& change);

}  // namespace quorate::query
