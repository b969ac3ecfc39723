// ForEachLinkIn() lists the objects to which the objects of packs refer directly.
#pragma once

#include <functional>
#include <stop_token>

#include "base/result.h"
#include "env/child.h"
#include "git/object/object_id.h"
#include "objects/internal/common/git_child.h"

namespace quorate::objects::internal {

// Calls `on_link` for each direct reference from an object in the packs of `place`, not counting its alternates.
// Blocks, for minutes with many objects.
Status ForEachLinkIn(
    const GitPlace& place, git::ObjectFormat format, env::ChildLauncher& children,
    const std::stop_token& cancelled,
    const std::function<void(const git::ObjectId& from, const git::ObjectId& to)>& on_link);

}  // namespace quorate::objects::internal
