// FetchSource: the objects of a repository, as a fetch in process reads them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/pack/commit_graph.h"
#include "objects/internal/read/object_head.h"
#include "objects/stored_object.h"

namespace quorate::objects {

class DamageWatch;
struct ObjectCache;
namespace internal {
class BitmapIndex;
}

// Used by one thread at a time; calls may block. Each look-up returns nullopt for an object that does not
// exist or was removed, and fails with kCorruption for a damaged one.
class FetchSource {
 public:
  virtual ~FetchSource() = default;

  // Does not check the hash. kResourceExhausted: the object is larger than `size_max`.
  virtual Result<std::optional<SharedObject>> Find(const git::ObjectId& id,
                                                   std::uint64_t size_max) = 0;
  virtual Result<std::optional<internal::ObjectHead>> FindHead(const git::ObjectId& id) = 0;
  // Also nullopt if no pack has the object.
  virtual Result<std::optional<PackedForm>> FindForm(const git::ObjectId& id) = 0;
  // Also nullopt if no commit-graph has the commit.
  virtual std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& id) = 0;
  // Null if there is none. It may have objects that were removed, which no other object reaches.
  virtual std::shared_ptr<const internal::BitmapIndex> FindIndex() { return nullptr; }

  virtual ObjectCache& cache() = 0;
  // For damage that the caller finds in what it got. Null: the objects are those of no store.
  virtual DamageWatch* damage() { return nullptr; }
};

}  // namespace quorate::objects
