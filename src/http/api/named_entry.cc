#include "http/api/named_entry.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/bytes.h"
#include "query/browse/pages.h"

namespace quorate::http {

Result<bool> TreeHas(query::Repo& repo, const git::ObjectId& tree, const std::string& path) {
  return QUORATE_TRY(query::FindEntryCached(repo, tree, path)).has_value();
}

Result<query::Entry> EntryAt(Browser& browser, const git::ObjectId& commit) {
  query::Repo& repo = browser.repo();
  const git::ObjectId tree = QUORATE_TRY(repo.ReadLinks(commit)).tree;
  const std::string path =
      QUORATE_TRY(browser.Path([&](const std::string& one) { return TreeHas(repo, tree, one); }));
  std::optional<query::Entry> entry = QUORATE_TRY(query::FindEntryCached(repo, tree, path));
  if (!entry) {
    return Error(Code::kNotFound,
                 fmt::format("commit {} has no '{}'", commit.ToHex(), Printable(path)));
  }
  return *std::move(entry);
}

std::string_view TypeOf(const query::Entry& entry) {
  return entry.is_folder()                                    ? "folder"
         : entry.is_submodule()                               ? "submodule"
         : query::CanonicalMode(entry.mode) == git::kLinkMode ? "link"
                                                              : "file";
}

Error WrongType(const query::Entry& entry, std::string_view wanted) {
  return {Code::kInvalidArgument,
          fmt::format("'{}' is a {}, not a {}", Printable(entry.path), TypeOf(entry), wanted)};
}

Result<query::Entry> FileAt(Browser& browser, const git::ObjectId& commit) {
  query::Entry entry = QUORATE_TRY(EntryAt(browser, commit));
  return entry.is_blob() ? Result<query::Entry>(std::move(entry)) : WrongType(entry, "file");
}

}  // namespace quorate::http
