// PushedAttributes applies the .gitattributes of commits that are still being pushed.
//
// Used by one thread; blocks.
#pragma once

#include <memory>
#include <string_view>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/object_store.h"

namespace quorate::service {

class PushedAttributes {
 public:
  // Both outlive it. REQUIRES: the receiver has finished.
  PushedAttributes(objects::ObjectStore& store, objects::PackReceiver& receiver);
  ~PushedAttributes();
  PushedAttributes(const PushedAttributes&) = delete;
  PushedAttributes& operator=(const PushedAttributes&) = delete;

  // Whether `path` has filter=lfs in a tree, or in the tree of a commit or tag.
  Result<bool> IsLfs(const git::ObjectId& revision, std::string_view path);

 private:
  class Impl;

  const std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::service
