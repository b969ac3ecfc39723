#include "objects/quarantine_reader.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "objects/internal/read/packed_objects.h"
#include "objects/object_cache.h"

namespace quorate::objects {

class QuarantineReader::Source final : public QuerySource {
 public:
  Source(std::shared_ptr<QuarantineReader> reader, bool with_store)
      : reader_(std::move(reader)),
        with_store_(with_store),
        store_(reader_->store_.NewQuerySource()) {}

  Result<std::optional<SharedObject>> Find(const git::ObjectId& id,
                                           std::uint64_t size_max) override {
    if (reader_->packed_ != nullptr) {
      if (auto found = QUORATE_TRY(reader_->packed_->Find(id, size_max))) {
        return found;
      }
    } else if (const auto found = reader_->unpacked_.find(id); found != reader_->unpacked_.end()) {
      const git::Object& object = found->second;
      if (object.content.size() > size_max) {
        return internal::ObjectTooLarge(id, size_max);
      }
      return std::optional(
          SharedObject{.type = object.type, .content = object.content, .owner = reader_});
    }
    return with_store_ ? store_->Find(id, size_max) : std::optional<SharedObject>();
  }

  Result<std::optional<internal::ObjectHead>> FindHead(const git::ObjectId& id) override {
    const auto head = QUORATE_TRY(FindPushed(id));
    return head || !with_store_ ? head : store_->FindHead(id);
  }

  Result<std::optional<PackedForm>> FindForm(const git::ObjectId& /*id*/) override {
    return std::optional<PackedForm>();
  }
  std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& id) override {
    return with_store_ ? store_->FindInGraph(id) : std::nullopt;
  }
  const git::CommitGraph* commit_graph() override {
    return with_store_ ? store_->commit_graph() : nullptr;
  }
  ObjectCache& cache() override { return store_->cache(); }
  DamageWatch* damage() override { return with_store_ ? store_->damage() : nullptr; }

  Status ForEachId(const git::ObjectId& first, std::size_t bytes, const VisitId& visit) override {
    if (reader_->packed_ != nullptr) {
      QUORATE_TRY(reader_->packed_->ForEachId(first, bytes, {}, visit));
    }
    const std::string_view prefix = first.raw().substr(0, bytes);
    for (auto it = reader_->unpacked_.lower_bound(first);
         it != reader_->unpacked_.end() && it->first.raw().starts_with(prefix); ++it) {
      QUORATE_TRY(visit(it->first));
    }
    const auto unless_pushed = [&](const git::ObjectId& id) -> Status {
      return QUORATE_TRY(FindPushed(id)) ? Ok() : visit(id);
    };
    return with_store_ ? store_->ForEachId(first, bytes, unless_pushed) : Ok();
  }

  Result<bool> IsQuarantined(const git::ObjectId& id) override {
    return QUORATE_TRY(FindPushed(id)) && !QUORATE_TRY(store_->FindHead(id));
  }

  Result<internal::GitPlace> FindPlace() override {
    internal::GitPlace place = QUORATE_TRY(store_->FindPlace());
    std::string directory = QUORATE_TRY(reader_->Directory());
    if (with_store_) {
      place.alternates.push_back(std::move(directory));
    } else {
      place.objects = std::move(directory);
    }
    return place;
  }

 private:
  Result<std::optional<internal::ObjectHead>> FindPushed(const git::ObjectId& id) {
    if (reader_->packed_ != nullptr) {
      return reader_->packed_->FindHead(id);
    }
    const auto found = reader_->unpacked_.find(id);
    return found == reader_->unpacked_.end()
               ? std::nullopt
               : std::optional(
                     internal::ObjectHead{found->second.type, found->second.content.size()});
  }

  const std::shared_ptr<QuarantineReader> reader_;
  const bool with_store_;
  const std::unique_ptr<QuerySource> store_;
};

QuarantineReader::QuarantineReader(ObjectStore& store, FindDirectory find_directory)
    : store_(store), find_directory_(std::move(find_directory)) {
}

QuarantineReader::~QuarantineReader() = default;

Result<std::shared_ptr<QuarantineReader>> QuarantineReader::Open(ObjectStore& store,
                                                                 env::FileSystem& files,
                                                                 const PackRecord& record,
                                                                 FindDirectory find_directory) {
  constexpr std::size_t kCacheBytes = 24 << 20;
  auto reader = std::make_shared<QuarantineReader>(store, std::move(find_directory));
  reader->bytes_ = record.size;
  // A pack in memory needs neither a process nor a file, unless it inflates beyond the limits.
  if (!record.inline_bytes.empty() && reader->Unpack(record)) {
    return reader;
  }
  reader->cache_ = std::make_unique<ObjectCache>(kCacheBytes);
  reader->packed_ = std::make_unique<internal::PackedObjects>(
      QUORATE_TRY(reader->Directory()) + "/pack", store.format(), files, *reader->cache_);
  // Opens the files now. The push moves them when it continues.
  QUORATE_TRY(reader->packed_->Contains(git::ObjectId::Zero(store.format())));
  return reader;
}

Status QuarantineReader::Unpack(const PackRecord& record) {
  const git::FindBase find_base = [this](const git::ObjectId& id,
                                         std::size_t size_max) -> Result<git::Object> {
    std::optional<git::Object> base = QUORATE_TRY(store_.Find(id, size_max));
    return base ? Result<git::Object>(*std::move(base))
                : Error(Code::kNotFound, "no object " + id.ToHex());
  };
  for (git::UnpackedObject& object :
       QUORATE_TRY(git::ReadPack(store_.format(), record.inline_bytes, {}, find_base))) {
    unpacked_.emplace(object.id, git::Object{object.type, std::move(object.content)});
  }
  return Ok();
}

std::unique_ptr<QuerySource> QuarantineReader::NewSource(bool with_store) {
  return std::make_unique<Source>(shared_from_this(), with_store);
}

void QuarantineReader::Close() {
  const MutexLock lock(mutex_);
  find_directory_ = nullptr;
}

Result<std::string> QuarantineReader::Directory() {
  const MutexLock lock(mutex_);
  if (!find_directory_) {
    return Error(Code::kInvalidArgument, "the push of this quarantine has been decided");
  }
  if (directory_.empty()) {
    directory_ = QUORATE_TRY(find_directory_());
  }
  return directory_;
}

}  // namespace quorate::objects
