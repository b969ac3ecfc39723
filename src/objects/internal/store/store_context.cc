#include "objects/internal/store/store_context.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/injected_bug.h"
#include "objects/internal/common/pack_names.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kOwnCacheBytes = 16 << 20;

}  // namespace

void StagedPacks::Hold(const Sha256Digest& digest) {
  const MutexLock lock(mutex_);
  ++holders_[digest];
}

void StagedPacks::RemoveHolder(const Sha256Digest& digest) {
  const auto found = holders_.find(digest);
  QUORATE_CHECK(found != holders_.end());
  if (--found->second == 0) {
    holders_.erase(found);
  }
}

void StagedPacks::Leave(const Sha256Digest& digest) {
  const MutexLock lock(mutex_);
  RemoveHolder(digest);
  named_.try_emplace(digest);
  old_.erase(digest);
}

Status StagedPacks::Discard(const Sha256Digest& digest, const std::function<Status()>& remove) {
  const MutexLock lock(mutex_);
  RemoveHolder(digest);
  return holders_.contains(digest) || named_.contains(digest) ? Ok() : remove();
}

void StagedPacks::Release(const Sha256Digest& digest) {
  const MutexLock lock(mutex_);
  RemoveHolder(digest);
}

void StagedPacks::Keep(const NamedPack& pack) {
  const MutexLock lock(mutex_);
  Lsn& newest = named_[pack.digest];
  newest = std::max(newest, pack.entry);
  old_.erase(pack.digest);
}

Status StagedPacks::ForgetOld(Lsn applied,
                              const std::function<Status(const Sha256Digest&)>& remove) {
  const MutexLock lock(mutex_);
  for (const Sha256Digest& digest : std::exchange(old_, {})) {
    if (named_.contains(digest) && named_.at(digest) <= applied && !holders_.contains(digest)) {
      QUORATE_TRY(remove(digest));
      named_.erase(digest);
    }
  }
  for (const auto& [digest, entry] : named_) {
    old_.insert(digest);
  }
  return Ok();
}

void StagedPacks::Forget(const Sha256Digest& digest) {
  const MutexLock lock(mutex_);
  named_.erase(digest);
}

bool StagedPacks::IsNeeded(const Sha256Digest& digest) const {
  const MutexLock lock(mutex_);
  return holders_.contains(digest) || named_.contains(digest);
}

bool StagedPacks::IsHeld(const std::string& installed_name) const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(holders_, [&installed_name](const auto& held) {
    return InstalledName(held.first) == installed_name;
  });
}

StoreContext::StoreContext(std::string root_directory, git::ObjectFormat object_format,
                           env::FileSystem& file_system, env::ChildLauncher& launcher,
                           env::Random& randomness, const ObjectStoreOptions& limits,
                           StoreOwner its_owner)
    : root(std::move(root_directory)),
      format(object_format),
      files(file_system),
      children(launcher),
      random(randomness),
      options(limits),
      cache(limits.cache != nullptr ? limits.cache : std::make_shared<ObjectCache>(kOwnCacheBytes)),
      owner(std::move(its_owner)),
      recent(limits.recent_packs_max),
      loose(objects(), object_format, file_system),
      packed(packs(), object_format, file_system, *cache, &damage),
      graphs(objects() + "/info/commit-graphs", object_format, file_system),
      dropped(objects() + "/" + std::string(kDroppedFile), object_format, file_system, inventory),
      origin(objects() + "/" + std::string(kOriginFile), file_system, inventory),
      reader(&recent, &loose, packed, &dropped, &damage),
      flush(*this),
      unsynced(packs(), file_system) {
}

Status StoreContext::Prepare() {
  const MutexLock lock(prepare_mutex_);
  if (prepared_) {
    return Ok();
  }
  QUORATE_TRY(files.CreateDirectories(incoming()));
  QUORATE_TRY(files.CreateDirectories(staged()));
  QUORATE_TRY(files.CreateDirectories(packs()));
  QUORATE_TRY(files.CreateDirectories(objects() + "/info"));
  QUORATE_TRY(WriteGitDirectory());
  prepared_ = true;
  return Ok();
}

Status StoreContext::PrepareAgain() {
  {
    const MutexLock lock(prepare_mutex_);
    prepared_ = false;
  }
  return Prepare();
}

// A repository for our own children: they insist on one. It has no references and no objects.
Status StoreContext::WriteGitDirectory() {
  QUORATE_TRY(files.CreateDirectories(git_dir() + "/refs"));
  QUORATE_TRY(files.WriteFile(git_dir() + "/HEAD", "ref: refs/heads/none\n"));
  const bool sha256 = format == git::ObjectFormat::kSha256;
  std::string config = "[core]\n\tbare = true\n\trepositoryformatversion = ";
  config += sha256 ? "1" : "0";
  // What must be durable we sync ourselves, once.
  config += "\n\tfsync = none\n[pack]\n\twriteReverseIndex = false\n";
  config += sha256 ? "[extensions]\n\tobjectFormat = sha256\n" : "";
  return files.WriteFile(git_dir() + "/config", config);
}

// The hold comes first: a pack that replaces others is there before they are retired.
Result<GitPlace> StoreContext::ForGit() {
  GitPlace place{git_dir(), objects(), {}, 0, git_readers.Enter()};
  if (QUORATE_INJECTED(options.testing, ignore_readers)) {
    place.hold = nullptr;
  }
  QUORATE_TRY(Prepare());
  QUORATE_TRY(flush.Run());
  return place;
}

// Made elsewhere, so that a crash leaves no strange names among the packs.
Status StoreContext::PlaceFile(const std::string& name, std::string_view bytes) {
  QUORATE_TRY(Prepare());
  const std::string scratch = incoming() + "/pack-" + std::to_string(placed_.fetch_add(1));
  QUORATE_TRY(files.WriteFile(scratch, bytes));
  return files.Rename(scratch, packs() + "/" + name);
}

std::string StoreContext::StagedPath(const Sha256Digest& digest, std::string_view suffix) const {
  return staged() + "/" + digest.ToHex() + std::string(suffix);
}

std::string StoreContext::InstalledPath(const Sha256Digest& digest, std::string_view suffix) const {
  return packs() + "/" + InstalledName(digest) + std::string(suffix);
}

}  // namespace quorate::objects::internal
