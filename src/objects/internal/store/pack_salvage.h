// SalvagePack() writes a valid pack with the readable objects of a damaged one, and needs no index. Git refuses a
// damaged pack as a whole.
//
// The checksum of zlib shows which entries are intact. It does not cover the type of an entry, so the result may have
// the content of an object under another type and name.
//
// The function needs about 400 bytes of memory for each object, plus the bases of one chain of deltas. It blocks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct StoreContext;

// `pack` may be thin. The result also gets the bases that only `store` has, and is written to the new file `to` unless
// it is empty. Returns the objects that `pack` has supplied. Syncs nothing.
Result<std::vector<git::ObjectId>> SalvagePack(StoreContext& store, std::string_view pack,
                                               const std::string& to);

}  // namespace quorate::objects::internal
