// These functions list the objects of packs, and the objects to which those refer directly.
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

// Calls `on_link` for each direct reference from an object in the packs of `place`, not counting its alternates.
// Blocks, for minutes with many objects.
Status ForEachLinkIn(
    const GitPlace& place, git::ObjectFormat format, env::ChildLauncher& children,
    const std::stop_token& cancelled,
    const std::function<void(const git::ObjectId& from, const git::ObjectId& to)>& on_link);

// Calls `visit` for each object in the packs of `place`, not counting its alternates. Reads no content. An error of
// `visit` is passed on.
Status ForEachObjectIn(const GitPlace& place, git::ObjectFormat format,
                       env::ChildLauncher& children, const std::stop_token& cancelled,
                       const std::function<Status(const git::ObjectId& id, git::ObjectType type,
                                                  std::uint64_t size)>& visit);

}  // namespace quorate::objects::internal
