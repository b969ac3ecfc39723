#include "query/browse/author_filter.h"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>

#include "base/to_utf8.h"
#include "query/history/mailmap.h"
#include "query/history/object_text.h"

namespace quorate::query {

Result<AuthorFilter> AuthorFilter::For(Repo& repo, std::string_view text) {
  TextFinder finder = QUORATE_TRY(TextFinder::For(text, /*match_case=*/false));
  return AuthorFilter(repo, std::move(finder), QUORATE_TRY(Mailmap::Of(repo)));
}

Result<bool> AuthorFilter::Selects(const ObjectId& commit) const {
  const CommitText text = QUORATE_TRY(ReadCommit(repo_, commit, mailmap_.get()));
  if (!text.author) {
    return false;
  }
  const std::string author =
      ToUtf8(fmt::format("{} <{}>", text.author->name, text.author->email), text.encoding);
  return finder_.FindIn(author).has_value();
}

}  // namespace quorate::query
