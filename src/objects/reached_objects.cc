#include "objects/reached_objects.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "git/object/parsed_object.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/common/name_set.h"
#include "objects/internal/fetch/store_fetch_source.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/prune/connectivity_check.h"
#include "objects/internal/read/ancestry.h"
#include "objects/internal/store/store_context.h"
#include "objects/internal/store/stray_objects.h"
#include "objects/object_cache.h"
#include "objects/object_names.h"
#include "objects/pack_selection.h"
#include "objects/query_source.h"

namespace quorate::objects {

struct ReachedObjects::Impl : internal::StoreContext {
  using StoreContext::StoreContext;
  enum class Step : std::uint8_t { kReached, kCopied, kChecked };

  // Not ForGit(), which would write into the store's folder.
  internal::GitPlace Place() const { return {.git_dir = git_dir(), .objects = objects()}; }

  Status Walk(std::vector<git::ObjectId> tips, const Ids& excluded,
              const internal::OnReached& on_reached) {
    ConnectivityRequest request{
        .references = std::move(tips),
        .is_complete = [this](const git::ObjectId& id) { return steps.contains(id); }};
    for (const git::ObjectId& id : excluded) {
      request.removal.objects += id.raw();
    }
    return internal::WalkConnected(*this, request, on_reached);
  }

  Status Hash(const git::ObjectId& id) {
    QUORATE_TRY(reader.Find(id, std::numeric_limits<std::uint64_t>::max()));
    return Ok();
  }

  // Also nothing if it cannot be read in memory.
  std::optional<git::Object> FindUnlessBlob(const git::ObjectId& id) {
    const auto head = reader.FindHead(id);
    const std::optional<internal::ObjectHead> known = head ? *head : std::nullopt;
    if (!known || known->type == git::ObjectType::kBlob) {
      return std::nullopt;
    }
    auto object = reader.Find(id, git::kParsedObjectBytesMax);
    return object ? *std::move(object) : std::nullopt;
  }

  // The steps of a pack's objects. None if it has an object that was not reached.
  Result<std::vector<Step*>> StepsOf(const std::string& pack) {
    const internal::NameSet names(
        format, QUORATE_TRY(ObjectNames(files, format, {pack + ".idx"}).ReadAll()));
    std::vector<Step*> found;
    for (std::size_t i = 0; i < names.count(); ++i) {
      const auto step = steps.find(git::ObjectId::FromRaw(format, names.At(i)).value());
      if (step == steps.end()) {
        return std::vector<Step*>();
      }
      found.push_back(&step->second);
    }
    return found;
  }

  Status CopyWholePacks(const std::string& to, const CopyFile& copy) {
    std::vector<internal::PackFile> all = QUORATE_TRY(internal::ListPacks(files, packs()));
    std::ranges::stable_sort(all, std::greater(), &internal::PackFile::objects);
    for (const internal::PackFile& pack : all) {
      const std::string from = packs() + "/" + pack.name;
      const std::vector<Step*> found = QUORATE_TRY(StepsOf(from));
      if (std::ranges::none_of(found, [](const Step* step) { return *step == Step::kReached; })) {
        continue;
      }
      // Other programs than Git expect the checksum as the name.
      const std::size_t size = git::RawSize(format);
      const std::uint64_t end = QUORATE_TRY(files.FileSize(from + ".pack"));
      const std::string path =
          to + "/pack/pack-" +
          HexEncode(QUORATE_TRY(files.ReadRange(from + ".pack", end - size, size)));
      QUORATE_TRY(copy(from + ".pack", path + ".pack"));
      QUORATE_TRY(copy(from + ".idx", path + ".idx"));
      std::ranges::for_each(found, [](Step* step) { *step = Step::kCopied; });
    }
    return Ok();
  }

  Status PackOthers(const std::string& to) {
    std::string names;
    for (const git::ObjectId& id : order) {
      names += steps.at(id) == Step::kReached ? id.raw() : "";
    }
    if (names.empty()) {
      return Ok();
    }
    const std::string pack = QUORATE_TRY(
        PackSelected({.root = root, .to = to, .format = format, .names = names}, files, children));
    if (!is_verified) {  // Git may have read another copy of an object than the walk did.
      QUORATE_TRY(internal::GitStep::Run(children, {.git_dir = git_dir(), .objects = to}, {},
                                         {"index-pack", "--verify", pack + ".pack"}, ""));
    }
    return Ok();
  }

  Result<std::uint64_t> Check(const std::string& to) {
    std::uint64_t bytes = 0;
    std::size_t checked = 0;
    for (const internal::PackFile& pack : QUORATE_TRY(internal::ListPacks(files, to + "/pack"))) {
      const std::string path = to + "/pack/" + pack.name;
      QUORATE_TRY(internal::VerifyChecksum(files, format, path + ".pack"));
      QUORATE_TRY(internal::VerifyChecksum(files, format, path + ".idx"));
      const std::vector<Step*> found = QUORATE_TRY(StepsOf(path));
      if (found.empty()) {
        return Error(Code::kCorruption, path + ".pack has an object that no reference reaches");
      }
      for (Step* step : found) {
        checked += std::exchange(*step, Step::kChecked) == Step::kChecked ? 0U : 1U;
      }
      bytes += pack.bytes;
    }
    if (checked != steps.size()) {
      return Error(Code::kCorruption, "the written packs lack objects");
    }
    return bytes;
  }

  ObjectStore* store = nullptr;
  ObjectStore::GitHold hold;
  bool is_verified = false;
  absl::flat_hash_map<git::ObjectId, Step> steps;
  std::vector<git::ObjectId> order;  // The newest first, as Git packs them.
};

ReachedObjects::ReachedObjects(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}
ReachedObjects::~ReachedObjects() = default;

// It has its own readers, so that the store's owner does not fence the replica for the damage that they meet.
Result<std::unique_ptr<ReachedObjects>> ReachedObjects::Open(ObjectStore& store, bool is_verified,
                                                             env::FileSystem& files,
                                                             env::ChildLauncher& children,
                                                             env::Random& random) {
  constexpr std::size_t kCacheBytes = 128 << 20;
  auto impl = std::make_unique<Impl>(
      std::filesystem::path(store.objects_directory()).parent_path().string(), store.format(),
      files, children, random,
      ObjectStoreOptions{.cache = std::make_shared<ObjectCache>(kCacheBytes)});
  impl->store = &store;
  impl->hold = QUORATE_TRY(store.PrepareForGit());
  impl->is_verified = is_verified;
  if (store.newest_drop() != Lsn{} || store.has_dropped()) {
    QUORATE_TRY(store.Flush());
    QUORATE_TRY(impl->dropped.Load());
  }
  return std::unique_ptr<ReachedObjects>(new ReachedObjects(std::move(impl)));
}

Status ReachedObjects::Add(const std::vector<git::ObjectId>& tips, const Ids& excluded,
                           const OnLacking& on_lacking) {
  return impl_->Walk(tips, excluded, [&](const git::ObjectId& id, Status read) -> Status {
    if (read && !impl_->is_verified) {
      read = impl_->Hash(id);
    }
    if (read) {
      if (impl_->steps.try_emplace(id, Impl::Step::kReached).second) {
        impl_->order.push_back(id);
      }
    } else if (read.error().code() == Code::kCorruption || read.error().code() == Code::kConflict) {
      on_lacking(id, read.error());
      return Ok();
    }
    return read;
  });
}

bool ReachedObjects::Contains(const git::ObjectId& id) const {
  return impl_->steps.contains(id);
}

std::size_t ReachedObjects::count() const {
  return impl_->steps.size();
}

bool ReachedObjects::CanRead(const git::ObjectId& id) {
  const auto head = impl_->reader.FindHead(id);
  return head && head->has_value() && (impl_->is_verified || impl_->Hash(id));
}

std::optional<git::ObjectId> ReachedObjects::Peel(const git::ObjectId& id) {
  const Result<PackReceiver::Target> target = impl_->store->Resolve(id);
  return target ? target->peeled : std::nullopt;
}

bool ReachedObjects::WouldReach(const git::ObjectId& tip, const Ids& ids) {
  return !ids.empty() && !impl_->Walk({tip}, ids, [](const git::ObjectId&, const Status& read) {
    return read || read.error().code() == Code::kCorruption ? Ok() : read;
  });
}

bool ReachedObjects::IsAncestor(const git::ObjectId& ancestor, const git::ObjectId& descendant) {
  constexpr std::uint32_t kNearbyCommits = 256;
  const auto find = [this](const git::ObjectId& id) {
    return impl_->reader.Find(id, git::kParsedObjectBytesMax);
  };
  Result<bool> found = internal::IsAncestorNearby(ancestor, descendant, find, kNearbyCommits);
  if (!found && found.error().code() == Code::kResourceExhausted) {
    found = internal::AskGitIsAncestor(ancestor, {descendant}, impl_->Place(), impl_->children);
  }
  return found && *found;
}

ReachedObjects::Kinds ReachedObjects::CountKinds(Ids ids) {
  Kinds kinds;
  for (auto id = impl_->order.begin(); id != impl_->order.end() && !ids.empty(); ++id) {
    const std::optional<git::Object> object = impl_->FindUnlessBlob(*id);
    if (object && object->type == git::ObjectType::kCommit) {
      const Result<git::ParsedCommit> commit = git::ParseCommit(impl_->format, object->content);
      kinds.trees += commit ? ids.erase(commit->tree) : 0;
    } else if (object && object->type == git::ObjectType::kTree) {
      std::string_view rest = object->content;
      while (const Result<git::TreeEntry> entry = git::TakeTreeEntry(impl_->format, rest)) {
        if (const std::optional<git::ObjectType> type = entry->type()) {
          (type == git::ObjectType::kTree ? kinds.trees : kinds.blobs) += ids.erase(entry->id);
        }
      }
    }
  }
  return kinds;
}

Result<std::vector<git::ObjectId>> ReachedObjects::ListOthers() {
  std::vector<git::ObjectId> others;
  const auto visit = [&](const git::ObjectId& id) {
    if (!Contains(id)) {
      others.push_back(id);
    }
    return Ok();
  };
  QUORATE_TRY(
      internal::NewQuerySource(*impl_)->ForEachId(git::ObjectId::Zero(impl_->format), 0, visit));
  return others;
}

Result<ReachedObjects::Strays> ReachedObjects::FindStrays(const std::vector<git::ObjectId>& starts,
                                                          const Ids& excluded) {
  return internal::FindStrayObjects(*impl_, starts, excluded,
                                    [this](const git::ObjectId& id) { return Contains(id); });
}

Result<std::uint64_t> ReachedObjects::WriteTo(const std::string& objects, const CopyFile& copy) {
  QUORATE_TRY(impl_->files.CreateDirectories(objects + "/pack"));
  QUORATE_TRY(impl_->is_verified ? impl_->CopyWholePacks(objects, copy) : Ok());
  QUORATE_TRY(impl_->PackOthers(objects));
  return impl_->Check(objects);
}

}  // namespace quorate::objects
