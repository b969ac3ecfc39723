// The patch of one file for people: in UTF-8, whatever the encodings of its versions are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "query/common/repo.h"
#include "query/files/attributes.h"
#include "query/files/changes.h"
#include "query/files/declared_encodings.h"
#include "query/files/decoding.h"

namespace quorate::query {

struct TextPatch {
  bool binary = false;
  bool too_large = false;  // There is no text. The counts are 0 if the versions were not compared.
  std::string text{};
  std::uint64_t added = 0;
  std::uint64_t removed = 0;
  // UTF-8, unless the text needed another one.
  Encoding before{};
  Encoding after{};
  // The lines of `text` whose bytes were converted, counted from 0. None for UTF-16.
  std::vector<std::size_t> converted_lines{};
};

// Makes the patches of the changes between two trees.
struct TextPatcher {
  Result<TextPatch> Make(const Change& change);

  Repo& repo;
  Attributes attributes;  // Those of HEAD.
  DeclaredEncodings declared_before;
  DeclaredEncodings declared_after;
  bool ignores_whitespace = false;
  bool decodes_utf16 = false;  // Otherwise such files are binary, as they are to Git.
};

}  // namespace quorate::query
