// Guesses the licence of a tree from the phrases of its licence file.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "query/common/repo.h"

namespace quorate::query {

struct License {
  std::string_view id;  // Of SPDX.
  std::string_view name;
  std::string_view url;
  std::string_view nickname;
  std::string_view
      phrases;  // In lower case and without punctuation, with "|" between them. The text has all.
};

struct FoundLicense {
  std::string path;
  const License* license;  // Null: its text is not known.
};

// Looks at the top folder. Nothing: it has no licence file.
Result<std::optional<FoundLicense>> FindLicense(Repo& repo, const ObjectId& tree);

}  // namespace quorate::query
