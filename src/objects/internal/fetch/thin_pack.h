// WriteThinPack() implements ObjectStore::WritePack(). It makes a small pack in process, like the answer to a fetch,
// and leaves any other pack to Git.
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
