// Finds the file or folder that a request names.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "http/api/browser.h"
#include "query/files/declared_encodings.h"
#include "query/files/tree.h"
#include "service/download/download_source.h"

namespace quorate::http {

Result<bool> TreeHas(query::Repo& repo, const git::ObjectId& tree, const std::string& path);

// The entry that the parameter `path` names.
Result<query::Entry> EntryAt(Browser& browser, const git::ObjectId& commit);
// The same, if it is a file or a symbolic link.
Result<query::Entry> FileAt(Browser& browser, const git::ObjectId& commit);

// "file", "folder", "link" or "submodule".
std::string_view TypeOf(const query::Entry& entry);
Error WrongType(const query::Entry& entry, std::string_view wanted);

// The encodings of the files of a commit, with the repository's `gui.encoding` as the default. Nothing stands for no files.
Result<query::DeclaredEncodings> EncodingsAt(Browser& browser,
                                             const std::optional<git::ObjectId>& commit);

// The LFS file that a checkout of the commit would put in place of `entry`, and where to read it.
Result<std::optional<git::LfsPointer>> LfsFileAt(Browser& browser, const git::ObjectId& commit,
                                                 const query::Entry& entry);
service::DownloadSource DownloadSourceOf(Browser& browser);

}  // namespace quorate::http
