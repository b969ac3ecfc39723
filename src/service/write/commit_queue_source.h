// The objects of the store, and those that the commits of a queue will add to it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/result.h"
#include "objects/query_source.h"
#include "service/write/commit_queue.h"

namespace quorate::service {

// For the writer that has the turn. What it returns is valid as long as that one has it.
class CommitQueueSource final : public objects::QuerySource {
 public:
  CommitQueueSource(const CommitQueue& queue, std::unique_ptr<objects::QuerySource> store)
      : queue_(queue), store_(std::move(store)) {}

  Result<std::optional<objects::SharedObject>> Find(const git::ObjectId& id,
                                                    std::uint64_t size_max) override {
    const git::Object* const object = queue_.Find(id);
    if (object == nullptr) {
      return store_->Find(id, size_max);
    }
    if (object->content.size() > size_max) {
      return objects::internal::ObjectTooLarge(id, size_max);
    }
    return std::optional(objects::SharedObject{.type = object->type, .content = object->content});
  }
  Result<std::optional<objects::internal::ObjectHead>> FindHead(const git::ObjectId& id) override {
    if (const git::Object* const object = queue_.Find(id)) {
      return std::optional(objects::internal::ObjectHead{object->type, object->content.size()});
    }
    return store_->FindHead(id);
  }
  Result<std::optional<objects::PackedForm>> FindForm(const git::ObjectId& id) override {
    return store_->FindForm(id);
  }
  std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& id) override {
    return store_->FindInGraph(id);
  }
  const git::CommitGraph* commit_graph() override { return store_->commit_graph(); }
  objects::DamageWatch* damage() override { return store_->damage(); }
  objects::ObjectCache& cache() override { return store_->cache(); }
  Status ForEachId(const git::ObjectId& first, std::size_t bytes, const VisitId& visit) override {
    return store_->ForEachId(first, bytes, visit);
  }
  Result<objects::internal::GitPlace> FindPlace() override {
    return Error(Code::kResourceExhausted, "no process can read the commits of a queue");
  }

 private:
  const CommitQueue& queue_;
  const std::unique_ptr<objects::QuerySource> store_;
};

}  // namespace quorate::service
