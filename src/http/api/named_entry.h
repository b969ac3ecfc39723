// Finds the file or folder that a request names.
#pragma once

#include <string>
#include <string_view>

#include "http/api/browser.h"
#include "query/files/tree.h"

namespace quorate::http {

Result<bool> TreeHas(query::Repo& repo, const git::ObjectId& tree, const std::string& path);

// The entry that the parameter `path` names.
Result<query::Entry> EntryAt(Browser& browser, const git::ObjectId& commit);
// The same, if it is a file or a symbolic link.
Result<query::Entry> FileAt(Browser& browser, const git::ObjectId& commit);

// "file", "folder", "link" or "submodule".
std::string_view TypeOf(const query::Entry& entry);
Error WrongType(const query::Entry& entry, std::string_view wanted);

}  // namespace quorate::http
