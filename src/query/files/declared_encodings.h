// DeclaredEncodings: the encodings that a repository declares for the files of one tree (docs/openapi.yaml).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "query/common/repo.h"
#include "query/files/attributes.h"

namespace quorate::query {

class DeclaredEncodings {
 public:
  // `setting` is the repository's default, or empty.
  DeclaredEncodings(Repo& repo, const ObjectId& tree, std::string setting)
      : repo_(repo), of_tree_(repo, tree), setting_(std::move(setting)) {}

  // The argument `declared` for FindEncoding(). Empty: nothing is declared.
  Result<std::string> Find(std::string_view path);

 private:
  Repo& repo_;
  Attributes of_tree_;
  std::optional<Attributes> of_head_;
  const std::string setting_;
};

}  // namespace quorate::query
