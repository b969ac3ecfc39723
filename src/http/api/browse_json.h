// The parts that the answers of the routes for browsing share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "http/api/browser.h"
#include "query/files/tree.h"

namespace quorate::http {

// A page ends early when its texts have so many bytes.
inline constexpr std::size_t kBrowsedBytesMax = 4 << 20;

// Charges for a part of the answer: its nodes, and its strings before and after they are escaped.
Status ChargeJson(Browser& browser, const Json& json);

Json PageAt(const Cursor& start, std::string_view path);
std::string ModeText(std::uint32_t mode);

Result<Json> EntryJson(query::Repo& repo, const query::Entry& entry);
// Appends the text of EntryJson(), and charges for it.
Status AppendEntryJson(Browser& browser, const query::Entry& entry, std::string& text);
// Adds what a symbolic link, a submodule or an LFS pointer stands for.
Status AddEntryDetails(query::Repo& repo, const git::ObjectId& commit, const query::Entry& entry,
                       Json& item);

}  // namespace quorate::http
