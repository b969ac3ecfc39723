// The blame of a file for people, as a list that clients read page by page (query/common/listing.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/listing.h"
#include "query/common/repo.h"
#include "query/files/tree.h"

namespace quorate::query {

inline constexpr std::string_view kIgnoredRevisionsPath = ".git-blame-ignore-revs";

// The commits that blame passes over, usually because they only reformat.
struct IgnoredRevisions {
  ObjectId commit;    // The commit that has the list.
  std::string ids{};  // One a line.
  std::uint64_t count = 0;
  std::vector<std::uint64_t> bad_lines{};  // The first ten that Git would refuse, counted from 1.
  MemoryCharge memory{};
};
// Reads the first 1 MiB of the list of `commit`, or else of HEAD. Nothing: neither has one.
Result<std::optional<IgnoredRevisions>> ReadIgnoredRevisions(Repo& repo, const ObjectId& commit);

struct BlameOrigin {
  ObjectId commit;
  std::string path{};  // Of the file in `commit`.
  // The parent and its path of the file. Nothing: `commit` has added the file.
  std::optional<ObjectId> previous{};
  std::string previous_path{};

  bool operator==(const BlameOrigin&) const = default;
};
struct BlamedLine {
  BlameOrigin origin;
  std::uint32_t original_line = 0;  // The number of the line in the origin.
  std::string_view text{};          // UTF-8, without a byte order mark.
};

struct BlameRequest {
  ObjectId commit;
  Entry file;                       // Belongs to `commit`.
  std::string declared_encoding{};  // As for FindEncoding().
  std::string_view ignored_ids{};   // IgnoredRevisions::ids
};
// Visits the lines from the start of the page on, until `visit` fails, and fails like it.
// kInvalidArgument: the file is binary, or larger than 8 MiB.
Status PageBlame(Repo& repo, const BlameRequest& request, const ListPageRange& page,
                 const Visit<BlamedLine>& visit);

}  // namespace quorate::query
