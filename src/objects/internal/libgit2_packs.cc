// Packs of a SHA-1 repository, read by libgit2: one object database for each pack.
//
// The library would look for packs by itself, but it never closes one, keeps the list of a
// multi-pack-index whose packs are gone, and reads the directory for each object that is missing.
#include <git2.h>
#include <git2/sys/odb_backend.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "git/libgit2.h"
#include "objects/internal/packed_objects.h"

namespace quorate::git::internal {
namespace {

std::optional<ObjectType> FromLibrary(git_object_t type) {
  switch (type) {
    case GIT_OBJECT_COMMIT:
      return ObjectType::kCommit;
    case GIT_OBJECT_TREE:
      return ObjectType::kTree;
    case GIT_OBJECT_BLOB:
      return ObjectType::kBlob;
    case GIT_OBJECT_TAG:
      return ObjectType::kTag;
    default:
      return std::nullopt;
  }
}

git_oid ToLibrary(const ObjectId& id) {
  git_oid oid;
  git_oid_fromraw(&oid, reinterpret_cast<const unsigned char*>(id.raw().data()));
  return oid;
}

Error Damaged(const ObjectId& id) {
  return {Code::kCorruption, "object " + id.ToHex() + ": " + Libgit2Message()};
}

// One pack. Its files stay open from the first look-up on, also when they are removed.
class Pack {
 public:
  // Nothing: the library cannot open it.
  static std::shared_ptr<Pack> Open(std::string name, const std::string& index_path) {
    StartLibgit2();
    git_odb* odb = nullptr;
    git_odb_backend* backend = nullptr;
    if (git_odb_new(&odb) != 0) {
      return nullptr;
    }
    if (git_odb_backend_one_pack(&backend, index_path.c_str()) != 0) {
      git_odb_free(odb);
      return nullptr;
    }
    if (git_odb_add_backend(odb, backend, 1) != 0) {
      backend->free(backend);
      git_odb_free(odb);
      return nullptr;
    }
    return std::make_shared<Pack>(std::move(name), odb);
  }
  Pack(std::string name, git_odb* odb) : name_(std::move(name)), odb_(odb) {}
  ~Pack() { git_odb_free(odb_); }
  Pack(const Pack&) = delete;
  Pack& operator=(const Pack&) = delete;

  const std::string& name() const { return name_; }

  Result<std::optional<ObjectHead>> FindHead(const ObjectId& id) {
    const MutexLock lock(mutex_);
    return FindHeadLocked(id);
  }

  Result<std::optional<Object>> Find(const ObjectId& id, std::uint64_t size_max) {
    const MutexLock lock(mutex_);
    const std::optional<ObjectHead> head = QUORATE_TRY(FindHeadLocked(id));
    if (!head) {
      return std::optional<Object>();
    }
    if (head->size > size_max) {
      return ObjectTooLarge(id, size_max);
    }
    const git_oid oid = ToLibrary(id);
    git_odb_object* found = nullptr;
    if (git_odb_read(&found, odb_, &oid) != 0) {
      return Damaged(id);
    }
    Object object{head->type, std::string(static_cast<const char*>(git_odb_object_data(found)),
                                          git_odb_object_size(found))};
    git_odb_object_free(found);
    return std::optional<Object>(std::move(object));
  }

 private:
  Result<std::optional<ObjectHead>> FindHeadLocked(const ObjectId& id) {
    const git_oid oid = ToLibrary(id);
    std::size_t size = 0;
    git_object_t type = GIT_OBJECT_INVALID;
    const int code = git_odb_read_header(&size, &type, odb_, &oid);
    if (code == GIT_ENOTFOUND) {
      return std::optional<ObjectHead>();
    }
    const std::optional<ObjectType> known = FromLibrary(type);
    if (code != 0 || !known) {
      return Damaged(id);
    }
    return std::optional<ObjectHead>(ObjectHead{*known, size});
  }

  const std::string name_;
  Mutex mutex_;  // The library locks too, but does not say what against what.
  git_odb* const odb_;
};

class Libgit2Packs final : public PackedObjects {
 public:
  Libgit2Packs(std::string packs, env::FileSystem& files)
      : directory_(std::move(packs)), files_(files) {}

  Result<std::optional<ObjectHead>> FindHead(const ObjectId& id) override {
    return Search<ObjectHead>([&id](Pack& pack) { return pack.FindHead(id); });
  }
  Result<std::optional<Object>> Find(const ObjectId& id, std::uint64_t size_max) override {
    return Search<Object>([&id, size_max](Pack& pack) { return pack.Find(id, size_max); });
  }
  void ForgetFiles() override {
    const MutexLock lock(mutex_);
    packs_.clear();
  }

 private:
  using Packs = std::vector<std::shared_ptr<Pack>>;

  // Asks the known packs, and then those that are new since the last look. A pack that cannot be
  // read may have been replaced by another one, so a new look decides in this case, too.
  template <class Found>
  Result<std::optional<Found>> Search(
      const std::function<Result<std::optional<Found>>(Pack&)>& look) {
    const Packs known = Known();
    Result<std::optional<Found>> found = SearchIn(known, look);
    if (found && found->has_value()) {
      return found;
    }
    if (!found && found.error().code() != Code::kCorruption) {
      return found;
    }
    const Packs others = QUORATE_TRY(found ? LookAgain(known) : OpenAnew());
    return others.empty() ? found : SearchIn(others, look);
  }

  template <class Found>
  Result<std::optional<Found>> SearchIn(
      const Packs& packs, const std::function<Result<std::optional<Found>>(Pack&)>& look) {
    std::optional<Error> damage;
    for (const std::shared_ptr<Pack>& pack : packs) {
      Result<std::optional<Found>> found = look(*pack);
      if (found && found->has_value()) {
        NoteHit(pack);
        return found;
      }
      if (!found && found.error().code() != Code::kCorruption) {
        return found;
      }
      if (!found) {
        damage = found.error();
      }
    }
    if (damage) {
      return *std::move(damage);
    }
    return std::optional<Found>();
  }

  Packs Known() {
    const MutexLock lock(mutex_);
    return packs_;
  }

  // The next look-up will likely want an object of the same pack.
  void NoteHit(const std::shared_ptr<Pack>& pack) {
    const MutexLock lock(mutex_);
    const auto found = std::ranges::find(packs_, pack);
    if (found != packs_.end()) {
      std::rotate(packs_.begin(), found, std::next(found));
    }
  }

  // The packs that are there now, but for those that were `asked`.
  Result<Packs> LookAgain(const Packs& asked) {
    const MutexLock lock(mutex_);
    QUORATE_TRY(ReadDirectory());
    Packs others;
    std::ranges::copy_if(packs_, std::back_inserter(others), [&asked](const auto& pack) {
      return std::ranges::find(asked, pack) == asked.end();
    });
    return others;
  }
  Result<Packs> OpenAnew() {
    const MutexLock lock(mutex_);
    packs_.clear();
    QUORATE_TRY(ReadDirectory());
    return packs_;
  }

  // With mutex_ held. Keeps what is open already.
  Status ReadDirectory() {
    Result<std::vector<std::string>> names = files_.List(directory_);
    if (!names && names.error().code() != Code::kNotFound) {
      return std::move(names).error();
    }
    Packs present;
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      if (!name.ends_with(".idx")) {
        continue;
      }
      const auto known =
          std::ranges::find_if(packs_, [&name](const auto& pack) { return pack->name() == name; });
      if (known != packs_.end()) {
        present.push_back(*known);
      } else if (std::shared_ptr<Pack> pack = Pack::Open(name, directory_ + "/" + name)) {
        present.push_back(std::move(pack));
      }
    }
    packs_ = std::move(present);
    return Ok();
  }

  const std::string directory_;
  env::FileSystem& files_;
  Mutex mutex_;
  Packs packs_;  // The one that had the last object first.
};

}  // namespace

std::unique_ptr<PackedObjects> NewLibgit2Packs(std::string packs, env::FileSystem& files) {
  return std::make_unique<Libgit2Packs>(std::move(packs), files);
}

}  // namespace quorate::git::internal
