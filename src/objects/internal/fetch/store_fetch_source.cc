#include "objects/internal/fetch/store_fetch_source.h"

#include <limits>
#include <optional>
#include <set>
#include <utility>

#include "git/pack/zlib.h"

namespace quorate::objects::internal {
namespace {

class StoreFetchSource final : public QuerySource {
 public:
  explicit StoreFetchSource(StoreContext& context) : context_(context) {}

  Result<std::optional<SharedObject>> Find(const git::ObjectId& id,
                                           std::uint64_t size_max) override {
    if (!context_.damage.is_known()) {
      return context_.reader.FindQuickly(id, size_max);
    }
    // zlib's checksum covers neither the offset in the index nor the base of a delta.
    std::optional<git::Object> hashed = QUORATE_TRY(context_.reader.Find(id, size_max));
    return hashed ? std::optional(SharedObject::Of(hashed->type, std::move(hashed->content)))
                  : std::nullopt;
  }
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id) override {
    if (context_.damage.is_known()) {
      const std::optional<PackedForm> form = QUORATE_TRY(context_.reader.FindForm(id));
      if (form && !form->entry.empty() && git::Crc32(form->entry) != form->crc) {
        return WrongCrc(id);
      }
    }
    return context_.reader.FindHead(id);
  }
  Result<std::optional<PackedForm>> FindForm(const git::ObjectId& id) override {
    return context_.reader.FindForm(id);
  }

  // Without an index Git answers a clone, and must not read the damaged one either.
  std::shared_ptr<const BitmapIndex> FindIndex() override {
    ++context_.clones;
    Result<std::shared_ptr<const BitmapIndex>> index = context_.bitmaps.Current();
    if (!index && index.error().code() == Code::kCorruption) {
      static_cast<void>(context_.indexes.Verify());  // Scrubbing tries again.
    }
    return index ? *std::move(index) : nullptr;
  }

  // The graph may be older than the removal of the commit.
  std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& id) override {
    std::optional<git::CommitLinks> commit = graph_->Find(id);
    if (!commit || context_.reader.IsDropped(id)) {
      return std::nullopt;
    }
    const Result<bool> exists = context_.packed.Contains(id);
    return exists && *exists ? std::move(commit) : std::nullopt;
  }

  ObjectCache& cache() override { return *context_.cache; }
  DamageWatch* damage() override { return &context_.damage; }

  // Objects move into packs, so the packs are listed last.
  Status ForEachId(const git::ObjectId& first, std::size_t bytes, const VisitId& visit) override {
    std::set<git::ObjectId> unpacked;
    const auto add = [&](const git::ObjectId& id) {
      if (id >= first && id.raw().starts_with(first.raw().substr(0, bytes))) {
        unpacked.insert(id);
      }
    };
    for (const auto& pack : context_.recent.List()) {
      for (const git::UnpackedObject& object : *pack->objects) {
        add(object.id);
      }
    }
    for (const git::ObjectId& id :
         QUORATE_TRY(context_.loose.List(std::numeric_limits<std::size_t>::max()))) {
      add(id);
    }
    return context_.packed.ForEachId(first, bytes, unpacked, [&](const git::ObjectId& id) {
      return context_.reader.IsDropped(id) ? Ok() : visit(id);
    });
  }

  const git::CommitGraph* commit_graph() override { return graph_.get(); }

  Result<GitPlace> FindPlace() override {
    QUORATE_TRY(context_.indexes.VerifyOnce());
    return context_.ForGit();
  }

 private:
  StoreContext& context_;
  // A purge must not end while this fetch may still send a purged object.
  const GitReaders::Hold hold_ = context_.git_readers.Enter();
  const std::shared_ptr<const git::CommitGraph> graph_ = context_.graphs.Current();
};

}  // namespace

std::unique_ptr<QuerySource> NewQuerySource(StoreContext& context) {
  return std::make_unique<StoreFetchSource>(context);
}

}  // namespace quorate::objects::internal
