// Searches the names or the decoded text of the files below a folder, a bounded part at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "query/common/repo.h"
#include "query/files/declared_encodings.h"
#include "query/files/tree.h"

namespace quorate::query {

struct SearchOptions {
  std::string wanted;
  bool in_names = false;  // A path matches if it has all words of `wanted`.
  bool match_case = false;
  std::uint64_t offset = 0;      // SearchEnd::next of the call before.
  std::uint64_t lines_max = 10;  // For each file.
  std::uint64_t read_bytes_max =
      256 << 20;  // A file counts with at least 4 KiB, and a guess with 256 KiB. Not 0.
  // `wanted` is one regular expression, also for names. Each byte counts more if the expression is complex.
  bool is_pattern = false;
};

// A line, split at its first match.
struct FoundLine {
  std::uint64_t number = 0;
  std::string before;
  std::string match;
  std::string after;
  bool cut = false;  // The line goes on beyond `before` or `after`.
};
struct FoundFile {
  Entry entry;
  std::uint64_t line_count = 0;  // Of all lines that match.
  std::vector<FoundLine> lines{};
};

struct SearchEnd {
  std::optional<std::uint64_t> next{};  // Nothing: the search is complete.
  std::uint64_t skipped =
      0;  // Files of more than 8 MiB, or with a line that is too long for the pattern.
};

// kInvalidArgument: SearchFiles() would refuse `wanted`.
Status CheckSearch(const SearchOptions& options);

// `within` is a folder or one file. If `visit` refuses a file with Enough(), the next call begins with that file.
// kResourceExhausted: the search has passed 2,000,000 paths.
Result<SearchEnd> SearchFiles(Repo& repo, const Entry& within, DeclaredEncodings& declared,
                              const SearchOptions& options, const Visit<FoundFile>& visit);

}  // namespace quorate::query
