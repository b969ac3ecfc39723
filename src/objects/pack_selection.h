// PackSelected() writes a pack with chosen objects of a store, for the store of another node.
#pragma once

#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "git/object/object_id.h"

namespace quorate::objects {

struct PackSelection {
  // The root of the store. The caller must have a hold from ObjectStore::PrepareForGit().
  std::string root;
  std::string to;  // A new folder for the pack, which the caller removes.
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  std::string_view names;  // The raw ids of the objects, all of which must be in the store.
  std::stop_token cancelled{};
};

// Returns the path of the pack, without ".pack" and ".idx". Its deltas build on its own objects only.
// Nothing is synced. Blocks, for minutes with many objects.
Result<std::string> PackSelected(const PackSelection& selection, env::FileSystem& files,
                                 env::ChildLauncher& children);

}  // namespace quorate::objects
