// The work of ObjectStore::WritePack(). A small pack is made like the answer to a fetch, and any other by Git.
#pragma once

#include <functional>
#include <stop_token>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct StoreContext;

Status WriteThinPack(StoreContext& context, const std::vector<git::ObjectId>& tips,
                     const std::vector<git::ObjectId>& known,
                     const std::function<Status(std::string_view)>& sink,
                     const std::stop_token& cancelled);

}  // namespace quorate::objects::internal
