#include "objects/internal/prune/fork_memory.h"

#include <cstddef>
#include <utility>

#include "objects/internal/store/store_context.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

ObjectCache::IndexKey KeyOfForks(const StoreContext& fork, ForkMemory::Of witness) {
  return {nullptr, 2 * fork.origin.partition().value + (witness == ForkMemory::Of::kPlan ? 0 : 1)};
}

}  // namespace

ForkMemory RecallForks(StoreContext& fork, ForkMemory::Of witness) {
  const auto found = fork.cache->indexes.Find(KeyOfForks(fork, witness));
  return found ? *std::static_pointer_cast<const ForkMemory>(*found) : ForkMemory();
}

void RememberForks(StoreContext& fork, ForkMemory::Of witness, ForkMemory memory) {
  memory.reached.KeepOnlyStart();
  if (memory.reached.bottom() == nullptr) {
    return;
  }
  std::size_t bytes = memory.reached.bytes();
  for (const auto& [pack, names] : memory.beyond_bottom) {
    bytes += 2 * pack.size() + names->names().capacity();
  }
  const ObjectCache::IndexKey key = KeyOfForks(fork, witness);
  fork.cache->indexes.Erase(key);
  fork.cache->indexes.Insert(key, std::make_shared<const ForkMemory>(std::move(memory)), bytes);
}

void ForgetForks(StoreContext& fork, ForkMemory::Of witness) {
  fork.cache->indexes.Erase(KeyOfForks(fork, witness));
}

Result<std::set<git::ObjectId>> FindPresentTips(StoreContext& fork,
                                                const std::vector<git::ObjectId>& references,
                                                const std::vector<git::ObjectId>& tips) {
  std::set<git::ObjectId> present;
  for (const git::ObjectId& id : references) {
    if (present.insert(id).second && !QUORATE_TRY(fork.reader.FindHead(id))) {
      return Error(Code::kCorruption, "a reference names " + id.ToHex() + ", which is missing");
    }
  }
  for (const git::ObjectId& id : tips) {
    if (!present.contains(id) && QUORATE_TRY(fork.reader.FindHead(id))) {
      present.insert(id);
    }
  }
  return present;
}

}  // namespace quorate::objects::internal
