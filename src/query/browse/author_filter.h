// AuthorFilter selects commits as `git log --regexp-ignore-case --fixed-strings --author=TEXT` does, without a process.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "query/browse/text_finder.h"
#include "query/common/repo.h"

namespace quorate::query {

class AuthorFilter {
 public:
  // `repo` outlives the filter. Fails like TextFinder::For().
  static Result<AuthorFilter> For(Repo& repo, std::string_view text);

  // Whether "NAME <EMAIL>" contains the text, after HEAD's mailmap is applied.
  Result<bool> Selects(const ObjectId& commit) const;

 private:
  AuthorFilter(Repo& repo, TextFinder finder, std::shared_ptr<const Mailmap> mailmap)
      : repo_(repo), finder_(std::move(finder)), mailmap_(std::move(mailmap)) {}

  Repo& repo_;
  TextFinder finder_;
  std::shared_ptr<const Mailmap> mailmap_;
};

}  // namespace quorate::query
