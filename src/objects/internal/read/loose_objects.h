// Loose objects: one zlib file each, objects/<2 hex>/<the rest>, as Git has them.
//
// Quorate wrote them before it wrote packs only, and a `git` command of an administrator may. They
// are read, and moved into packs by housekeeping. A power cut may have left a file empty or cut off.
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

  // Nothing: no such file. kCorruption: it is there and damaged.
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id);
  // Also kResourceExhausted: its content is larger than `size_max`.
  Result<std::optional<git::Object>> Find(const git::ObjectId& id, std::uint64_t size_max);

  // At most `count_max` of them, damaged ones too.
  Result<std::vector<git::ObjectId>> List(std::size_t count_max);
  // The file of `id`.
  std::string Path(const git::ObjectId& id) const;

 private:
  const std::string objects_;
  const git::ObjectFormat format_;
  env::FileSystem& files_;
};

}  // namespace quorate::objects::internal
