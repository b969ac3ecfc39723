// Guesses the programming languages of a tree from the names of its files, and from Linguist's attributes.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {

struct Language {
  std::string_view name;
  std::int64_t id;
  std::string_view color;
  std::string_view files;  // Suffixes and whole names in lower case, with spaces between them.
};

struct LanguageUse {
  const Language* language;
  std::uint64_t bytes;
};

// The largest first. Leaves out libraries of others, documentation and generated files.
Result<std::vector<LanguageUse>> CountLanguages(Repo& repo, const ObjectId& tree);

}  // namespace quorate::query
