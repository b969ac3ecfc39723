// LooseObjects reads loose objects in Git's format: one zlib file for each object, at objects/<2 hex>/<the rest>.
//
// Early builds of Quorate wrote loose objects, and an administrator's `git` command may write them. The store reads
// them, and housekeeping moves them into packs. A power cut may have left a file empty or truncated.
//
// Safe from any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/internal/read/object_head.h"

namespace quorate::objects::internal {

class LooseObjects {
 public:
  LooseObjects(std::string objects, git::ObjectFormat format, env::FileSystem& files)
      : objects_(std::move(objects)), format_(format), files_(files) {}

  // Returns the object's type and size, or nullopt if its file does not exist. Fails with kCorruption if the file is
  // damaged.
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id);
  // Returns the object, or nullopt if its file does not exist. Fails like FindHead(), and with kResourceExhausted if
  // the content is larger than `size_max`.
  Result<std::optional<git::Object>> Find(const git::ObjectId& id, std::uint64_t size_max);

  // Lists at most `count_max` loose objects, including damaged ones.
  Result<std::vector<git::ObjectId>> List(std::size_t count_max);
  // Returns the path of the object's file.
  std::string Path(const git::ObjectId& id) const;

 private:
  const std::string objects_;
  const git::ObjectFormat format_;
  env::FileSystem& files_;
};

}  // namespace quorate::objects::internal
