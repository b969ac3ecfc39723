#include "http/api/named_entry.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "query/browse/pages.h"
#include "query/processes/archive_survey.h"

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

Result<query::DeclaredEncodings> EncodingsAt(Browser& browser,
                                             const std::optional<git::ObjectId>& commit) {
  query::Repo& repo = browser.repo();
  const git::ObjectId tree = commit ? QUORATE_TRY(repo.ReadLinks(*commit)).tree : repo.empty_tree();
  const std::vector<std::string> values = QUORATE_TRY(
      browser.snapshot().FindConfig(browser.request().repository->id(), "gui.encoding"));
  return query::DeclaredEncodings(repo, tree, values.empty() ? "" : values.back());
}

service::DownloadSource DownloadSourceOf(Browser& browser) {
  return {.worker = browser.worker(),
          .repository = browser.request().repository,
          .snapshot = browser.snapshot(),
          .repo = browser.repo()};
}

Result<std::optional<git::LfsPointer>> LfsFileAt(Browser& browser, const git::ObjectId& commit,
                                                 const query::Entry& entry) {
  query::Repo& repo = browser.repo();
  query::Attributes attributes(repo, QUORATE_TRY(repo.ReadLinks(commit)).tree);
  return query::FindCheckedOutLfsFile(repo, attributes, entry);
}

}  // namespace quorate::http
