#include "objects/internal/read/packed_objects.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "env/posix/mapped_file.h"
#include "objects/damage_watch.h"
#include "objects/internal/read/pack_view.h"

namespace quorate::objects::internal {

struct PackedObjects::Pack {
  Pack(std::string its_name, std::unique_ptr<env::MappedFile> its_index,
       std::unique_ptr<env::MappedFile> its_data)
      : name(std::move(its_name)), index(std::move(its_index)), data(std::move(its_data)) {}

  const std::string name;
  const std::unique_ptr<env::MappedFile> index;
  const std::unique_ptr<env::MappedFile> data;
  std::optional<PackView> view;
};

// Immutable. The few large packs are searched one by one. One table finds the objects of all small
// packs, of which a busy repository has hundreds.
class PackedObjects::PackList {
 public:
  using Shared = std::shared_ptr<const Pack>;

  explicit PackList(std::vector<Shared> packs) : packs_(std::move(packs)) {
    constexpr std::uint32_t kSmallObjectsMax = 256;
    std::ranges::stable_sort(packs_, {},
                             [](const Shared& pack) { return pack->view->names().count(); });
    for (; small_ < packs_.size() && packs_[small_]->view->names().count() <= kSmallObjectsMax;
         ++small_) {
      const git::NameTable& names = packs_[small_]->view->names();
      for (std::uint32_t position = 0; position < names.count(); ++position) {
        first_pack_.try_emplace(ReadBigEndian64(names.At(position).raw()), small_);
      }
    }
  }

  // The packs from this one on may have the object.
  auto begin(const git::ObjectId& id) const {
    const auto found = first_pack_.find(ReadBigEndian64(id.raw()));
    return packs_.begin() +
           static_cast<std::ptrdiff_t>(found == first_pack_.end() ? small_ : found->second);
  }
  auto end() const { return packs_.end(); }
  const std::vector<Shared>& all() const { return packs_; }

 private:
  std::vector<Shared> packs_;                                   // The smallest first.
  std::size_t small_ = 0;                                       // How many are small.
  absl::flat_hash_map<std::uint64_t, std::size_t> first_pack_;  // By the first bytes of a name.
};

// After damage it tries the other packs, and then the same pack again if its files have been replaced.
template <class Found, class Read>
Result<std::optional<Found>> PackedObjects::Search(const git::ObjectId& id, const Read& read) {
  std::optional<Error> damage;
  bool reopens = true;
  for (int attempt = 0; attempt < 2 && std::exchange(reopens, false); ++attempt) {
    damage.reset();
    const std::shared_ptr<const PackList> list = QUORATE_TRY(CurrentList());
    for (auto at = list->begin(id); at != list->end(); ++at) {
      const Pack& pack = **at;
      const std::optional<std::uint32_t> position = pack.view->names().Find(id);
      if (!position && !pack.index->failed()) {
        continue;
      }
      Result<Found> found =
          position ? read(*at, *position) : Error(Code::kCorruption, "the index cannot be read");
      if (found) {
        if (damage && !reopens && damage_ != nullptr) {
          damage_->Report(*damage);
        }
        return std::optional<Found>(*std::move(found));
      }
      if (found.error().code() != Code::kCorruption) {
        return std::move(found).error();
      }
      damage = std::move(found).error().Wrap("object " + id.ToHex() + " in " + pack.name);
      reopens = CloseIfOutdated(pack) || reopens;
    }
  }
  return damage ? Result<std::optional<Found>>(*std::move(damage)) : std::optional<Found>();
}

Status PackedObjects::ForEachId(const git::ObjectId& first, std::size_t bytes,
                                const std::set<git::ObjectId>& others,
                                const std::function<Status(const git::ObjectId&)>& visit) {
  const std::shared_ptr<const PackList> list = QUORATE_TRY(CurrentList());
  for (const git::ObjectId& id : others) {
    QUORATE_TRY(visit(id));
  }
  for (auto pack = list->all().begin(); pack != list->end(); ++pack) {
    const git::NameTable& names = (*pack)->view->names();
    for (std::uint32_t at = names.LowerBound(first); at < names.count(); ++at) {
      const git::ObjectId id = names.At(at);
      if (!id.raw().starts_with(first.raw().substr(0, bytes))) {
        break;
      }
      const auto has_it = [&id](const PackList::Shared& other) {
        return other->view->names().Find(id).has_value();
      };
      // The last pack that has an object reports it.
      if (!others.contains(id) &&
          std::none_of(std::max(pack + 1, list->begin(id)), list->end(), has_it)) {
        QUORATE_TRY(visit(id));
      }
    }
  }
  return Ok();
}

Result<bool> PackedObjects::Contains(const git::ObjectId& id) {
  const auto read = [](const PackList::Shared&, std::uint32_t) { return Result<bool>(true); };
  return QUORATE_TRY(Search<bool>(id, read)).has_value();
}

Result<std::optional<ObjectHead>> PackedObjects::FindHead(const git::ObjectId& id) {
  return Search<ObjectHead>(id, [](const PackList::Shared& pack, std::uint32_t position) {
    return pack->view->HeadAt(position);
  });
}

Result<std::optional<SharedObject>> PackedObjects::Find(const git::ObjectId& id,
                                                        std::uint64_t size_max,
                                                        const git::ContentMemory& memory) {
  return Search<SharedObject>(id, [&](const PackList::Shared& pack, std::uint32_t position) {
    return pack->view->ObjectAt(position, size_max, memory);
  });
}

Result<std::optional<PackedForm>> PackedObjects::FindForm(const git::ObjectId& id) {
  return Search<PackedForm>(id, [](const PackList::Shared& pack, std::uint32_t position) {
    Result<PackedForm> form = pack->view->FormAt(position);
    if (form) {
      form->owner = pack;
    }
    return form;
  });
}

std::optional<PackedObjects::Files> PackedObjects::FindFiles(const std::string& name) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    const Result<std::shared_ptr<const PackList>> list = CurrentList();
    if (!list) {
      break;
    }
    for (const PackList::Shared& pack : (*list)->all()) {
      if (pack->name == name && !CloseIfOutdated(*pack)) {
        return Files{.index = {pack, pack->index.get()}, .data = {pack, pack->data.get()}};
      }
    }
  }
  return std::nullopt;
}

void PackedObjects::OnChanged(const std::string& name) {
  const MutexLock lock(mutex_);
  open_.erase(name);
  list_ = nullptr;
}

void PackedObjects::OnAllChanged() {
  const MutexLock lock(mutex_);
  open_.clear();
  list_ = nullptr;
}

bool PackedObjects::CloseIfOutdated(const Pack& pack) {
  const bool outdated = !pack.index->IsCurrent() || !pack.data->IsCurrent();
  if (outdated) {
    OnChanged(pack.name);
  }
  return outdated;
}

Result<std::shared_ptr<const PackedObjects::PackList>> PackedObjects::CurrentList() {
  constexpr std::string_view kIndex = ".idx";
  const MutexLock lock(mutex_);
  if (list_ != nullptr) {
    return list_;
  }
  std::map<std::string, PackList::Shared> present;
  std::vector<PackList::Shared> packs;
  for (const std::string& file : QUORATE_TRY(files_.ListIfPresent(directory_))) {
    if (file.ends_with(kIndex)) {
      const std::string name = file.substr(0, file.size() - kIndex.size());
      const auto known = open_.find(name);
      if (PackList::Shared pack =
              known != open_.end() ? known->second : QUORATE_TRY(OpenPack(name))) {
        packs.push_back(pack);
        present.emplace(name, std::move(pack));
      }
    }
  }
  open_ = std::move(present);
  list_ = std::make_shared<const PackList>(std::move(packs));
  return list_;
}

// Returns null for a pack that Git ignores too: one of its files is missing, or its index is malformed.
Result<std::shared_ptr<const PackedObjects::Pack>> PackedObjects::OpenPack(
    const std::string& name) const {
  auto index = env::MappedFile::Open(directory_ + "/" + name + ".idx");
  auto data = env::MappedFile::Open(directory_ + "/" + name + ".pack");
  if (!index || !data) {
    const Error& error = index ? data.error() : index.error();
    return error.code() == Code::kNotFound ? Result<PackList::Shared>(PackList::Shared()) : error;
  }
  const auto pack = std::make_shared<Pack>(name, *std::move(index), *std::move(data));
  const std::optional<git::PackIndex> parsed = git::PackIndex::Parse(format_, pack->index->bytes());
  if (!parsed) {
    // The disk may deliver it next time, so a list without this pack must not be kept.
    return pack->index->failed() ? Error(Code::kCorruption, name + ".idx cannot be read")
                                 : Result<PackList::Shared>(PackList::Shared());
  }
  pack->view.emplace(format_, *parsed, pack->data->bytes(), cache_);
  return PackList::Shared(pack);
}

}  // namespace quorate::objects::internal
