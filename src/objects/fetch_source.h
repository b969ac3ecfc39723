// FetchSource is the interface through which an in-process fetch reads the objects of a repository.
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

// One thread at a time may use a source, and calls may block. Each look-up returns nullopt for an object that does not
// exist or was removed, and fails with kCorruption for a damaged one.
class FetchSource {
 public:
  virtual ~FetchSource() = default;

  // Returns the object without checking its hash. Fails with kResourceExhausted if the object is larger than
  // `size_max`.
  virtual Result<std::optional<SharedObject>> Find(const git::ObjectId& id,
                                                   std::uint64_t size_max) = 0;
  virtual Result<std::optional<internal::ObjectHead>> FindHead(const git::ObjectId& id) = 0;
  // Returns the object as its pack stores it, or nullopt if no pack has the object.
  virtual Result<std::optional<PackedForm>> FindForm(const git::ObjectId& id) = 0;
  // Returns the commit's entry in the commit-graph, or nullopt if no commit-graph has the commit.
  virtual std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& id) = 0;
  // Returns the store's bitmap index, or null if there is none. The index may list removed objects, which no remaining
  // object reaches.
  virtual std::shared_ptr<const internal::BitmapIndex> FindIndex() { return nullptr; }

  virtual ObjectCache& cache() = 0;
  // Returns the DamageWatch to which the caller reports damage that it finds in returned data. Returns null if the
  // objects belong to no store.
  virtual DamageWatch* damage() { return nullptr; }
};

}  // namespace quorate::objects
