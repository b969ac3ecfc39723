// Lists the objects of packs, and the objects to which they refer directly.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>

#include "base/result.h"
#include "env/child.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/internal/common/git_child.h"

namespace quorate::objects::internal {

// For all objects in the packs of `place`, without its alternates. Blocks, for minutes with many of them.
Status ForEachLinkIn(
    const GitPlace& place, git::ObjectFormat format, env::ChildLauncher& children,
    const std::stop_token& cancelled,
    const std::function<void(const git::ObjectId& from, const git::ObjectId& to)>& on_link);

// For the same objects, without reading their content. Also fails like `visit`.
Status ForEachObjectIn(const GitPlace& place, git::ObjectFormat format,
                       env::ChildLauncher& children, const std::stop_token& cancelled,
                       const std::function<Status(const git::ObjectId& id, git::ObjectType type,
                                                  std::uint64_t size)>& visit);

}  // namespace quorate::objects::internal
