// Distinguishes a record that was being written when the power failed from one that changed later.
//
// A file system writes the pages of one sync in any order. The log is only appended to, so a page
// that did not reach the disk reads as zeros. A torn record therefore lacks a whole sector, or the
// file ends within it. A record that changed later has data in every sector.
#pragma once

#include <cstddef>
#include <string_view>

namespace quorate::kv::internal {

// Validates the bytes at offset `at` of a block of the log, which are not a good fragment.
// `ends_file`: no byte follows `block`. A record with one changed byte never counts as torn, unless
// it is the record's only byte in its sector and became zero.
bool IsTorn(std::string_view block, std::size_t at, bool ends_file);

}  // namespace quorate::kv::internal
