#include "objects/internal/store_fetch_source.h"

#include <optional>
#include <utility>

namespace quorate::git::internal {
namespace {

class StoreFetchSource final : public FetchSource {
 public:
  explicit StoreFetchSource(StoreContext& context) : context_(context) {}

  Result<std::optional<SharedObject>> Find(const ObjectId& id, std::uint64_t size_max) override {
    return context_.reader.FindQuickly(id, size_max);
  }
  Result<std::optional<ObjectHead>> FindHead(const ObjectId& id) override {
    return context_.reader.FindHead(id);
  }
  Result<std::optional<PackedForm>> FindForm(const ObjectId& id) override {
    return context_.reader.FindForm(id);
  }

  // The graph may be older than the removal of the commit.
  std::optional<CommitLinks> FindInGraph(const ObjectId& id) override {
    std::optional<CommitLinks> commit = graph_->Find(id);
    if (!commit || context_.reader.IsDropped(id)) {
      return std::nullopt;
    }
    const Result<bool> exists = context_.packed.Contains(id);
    return exists && *exists ? std::move(commit) : std::nullopt;
  }

  ObjectCache& cache() override { return *context_.cache; }

 private:
  StoreContext& context_;
  // A purge must not end while this fetch may still send a purged object.
  const GitReaders::Hold hold_ = context_.git_readers.Enter();
  const std::shared_ptr<const CommitGraph> graph_ = context_.graphs.Current();
};

}  // namespace

std::unique_ptr<FetchSource> NewFetchSource(StoreContext& context) {
  return std::make_unique<StoreFetchSource>(context);
}

}  // namespace quorate::git::internal
