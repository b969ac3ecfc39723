// Lists the objects of packs, and the objects to which they refer directly.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string_view>

#include "base/result.h"
#include "env/child.h"
#include "git/object.h"
#include "git/object_id.h"
#include "objects/internal/git_child.h"

namespace quorate::git::internal {

using OnLink = std::function<void(const ObjectId& to)>;
// Submodules do not count. What cannot be read has no further links.
void ForEachLink(ObjectFormat format, ObjectType type, std::string_view content,
                 const OnLink& on_link);

// For all objects in the packs of `place`, without its alternates. Blocks, for minutes with many of them.
Status ForEachLinkIn(const GitPlace& place, ObjectFormat format, env::ChildLauncher& children,
                     const std::stop_token& cancelled,
                     const std::function<void(const ObjectId& from, const ObjectId& to)>& on_link);

// For the same objects, without reading their content. Also fails like `visit`.
Status ForEachObjectIn(
    const GitPlace& place, ObjectFormat format, env::ChildLauncher& children,
    const std::stop_token& cancelled,
    const std::function<Status(const ObjectId& id, ObjectType type, std::uint64_t size)>& visit);

}  // namespace quorate::git::internal
