// MemorySource is a FetchSource over objects in memory, without packs or a commit-graph.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "objects/fetch_source.h"
#include "objects/object_cache.h"

namespace quorate::objects {

class MemorySource final : public FetchSource {
 public:
  // `objects` and `reads` must outlive the source. `reads` counts the objects whose content was read.
  MemorySource(const std::map<git::ObjectId, git::Object>& objects, int& reads)
      : objects_(objects), reads_(reads) {}

  Result<std::optional<SharedObject>> Find(const git::ObjectId& id,
                                           std::uint64_t size_max) override {
    reads_ += 1;
    const auto found = objects_.find(id);
    if (found == objects_.end()) {
      return std::optional<SharedObject>();
    }
    if (found->second.content.size() > size_max) {
      return internal::ObjectTooLarge(id, size_max);
    }
    return std::optional(
        SharedObject{.type = found->second.type, .content = found->second.content});
  }
  Result<std::optional<internal::ObjectHead>> FindHead(const git::ObjectId& id) override {
    const auto found = objects_.find(id);
    return found == objects_.end() ? std::nullopt
                                   : std::optional(internal::ObjectHead{
                                         found->second.type, found->second.content.size()});
  }
  Result<std::optional<PackedForm>> FindForm(const git::ObjectId& /*id*/) override {
    return std::optional<PackedForm>();
  }
  std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& /*id*/) override {
    return std::nullopt;
  }
  ObjectCache& cache() override { return cache_; }

 private:
  const std::map<git::ObjectId, git::Object>& objects_;
  int& reads_;
  ObjectCache cache_{1 << 20};
};

}  // namespace quorate::objects
