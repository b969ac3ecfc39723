// What the clients of a simulation run do with LFS files and locks.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "objects/lfs_store.h"
#include "sim/cluster/client.h"
#include "txn/blocking.h"
#include "txn/changes.h"
#include "txn/lfs_locks.h"
#include "txn/lfs_records.h"
#include "txn/testing/await_commit.h"

namespace quorate::sim {
namespace {

constexpr const char* kLockedPath = "locked";

std::string PointerText(const git::LfsPointer& file) {
  return fmt::format("version https://git-lfs.github.com/spec/v1\noid sha256:{}\nsize {}\n",
                     file.id.ToHex(), file.size);
}

Status CheckLfsBytes(cluster::Repository& open, const Sha256Digest& id) {
  return open.objects().lfs().Check(id, [](std::size_t /*bytes*/) { return Ok(); });
}

Result<std::string> DescribeLfs(const txn::Snapshot& snapshot) {
  std::string text;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&text](const txn::LfsFile& file) {
    text += fmt::format("file {} {}\n", file.id.ToHex(), file.size);
    return Ok();
  }));
  QUORATE_TRY(txn::ForEachLfsLock(snapshot, [&text](const txn::LfsLock& lock) {
    text += fmt::format("lock {} {:x}\n", lock.path, lock.id);
    return true;
  }));
  return text;
}

// The keys that the history has changed. Pruning may have removed a file again.
Result<std::set<std::string>> ListChangedLfsKeys(const txn::Snapshot& snapshot, RepositoryId id,
                                                 Lsn after = {}) {
  std::set<std::string> keys;
  const txn::Consumer reader{.repository = id, .name = "story", .acknowledged = after};
  for (const txn::CommittedChange& change :
       QUORATE_TRY(txn::ReadChanges(snapshot, reader, std::size_t{1} << 20))) {
    for (const txn::CommittedChange::LfsMove& move : change.lfs) {
      keys.insert(move.key);
    }
  }
  return keys;
}

}  // namespace

Status SimulatedClient::SendLfsFile(NodeLife& life, SimulatedRepository& repository,
                                    const std::string& bytes) {
  return Send(life, repository, service::Effect::kWritesOnce,
              [&](const ServedRequest& at) { return ServeUpload(at, bytes); });
}

// Uploads a file again right after another node has removed it. No push points to it.
Status SimulatedClient::UploadRemoved(NodeLife& life, NodeLife& other,
                                      SimulatedRepository& repository) {
  const std::string bytes = std::to_string(prng_.Next());
  const Sha256Digest id = Sha256(bytes);
  QUORATE_TRY(SendLfsFile(life, repository, bytes));
  Lsn removed;
  QUORATE_TRY(
      Send(other, repository, service::Effect::kWrites, [&](const ServedRequest& at) -> Status {
        QUORATE_TRY(ReadCurrent(at.life, *at.open));
        txn::Transaction removal = QUORATE_TRY(at.open->transactions().Begin({}));
        QUORATE_TRY(txn::StageLfsRemoval(removal, id));
        removed = QUORATE_TRY(txn::AwaitCommit(at.open->transactions(), std::move(removal))).lsn;
        return Ok();
      }));
  QUORATE_TRY(SendLfsFile(life, repository, bytes));
  return Send(life, repository, service::Effect::kReads, [&](const ServedRequest& at) -> Status {
    const txn::Snapshot current = QUORATE_TRY(ReadCurrent(at.life, *at.open));
    if (!QUORATE_TRY(ListChangedLfsKeys(current, at.open->id(), removed))
             .contains(txn::LfsFileKey(id))) {
      ValidateRegister(at.life, repository.name,
                       fmt::format("the second upload of LFS file {} is lost", id.ToHex()));
    }
    return Ok();
  });
}

Result<git::LfsPointer> SimulatedClient::Upload(NodeLife& life, SimulatedRepository& repository) {
  constexpr std::size_t kBesideLogBytes = 129 << 10;
  std::string bytes = std::to_string(prng_.Next());
  bytes.resize(prng_.OneIn(8) ? kBesideLogBytes : 20 + prng_.Below(200), '.');
  if (place_.lfs_bucket != nullptr && prng_.OneIn(2)) {
    bytes = fmt::format("common file {}", prng_.Below(4));  // Repositories share its copy.
  }
  const git::LfsPointer file{.id = Sha256(bytes), .size = bytes.size()};
  QUORATE_TRY(SendLfsFile(life, repository, bytes));
  ++place_.acknowledged;
  const std::lock_guard lock(repository.mutex);
  repository.uploaded.push_back(file);
  return file;
}

// For a push: no file, a new one, or a recent one that is perhaps being pruned.
Result<std::optional<git::LfsPointer>> SimulatedClient::ChooseLfsFile(
    NodeLife& life, SimulatedRepository& repository) {
  constexpr std::size_t kRecent = 3;
  if (place_.lfs_bucket != nullptr) {
    QUORATE_TRY(
        Send(life, repository, service::Effect::kReads, [&](const ServedRequest& at) -> Status {
          return CheckLfsCopies(at.life, *at.open, repository);
        }));
  }
  if (prng_.OneIn(place_.lfs_bucket == nullptr ? 6 : 2)) {
    return std::optional(QUORATE_TRY(Upload(life, repository)));
  }
  std::unique_lock lock(repository.mutex);
  const std::vector<git::LfsPointer>& files = repository.uploaded;
  if (files.empty() || !prng_.OneIn(4)) {
    return std::optional<git::LfsPointer>();
  }
  const git::LfsPointer recent =
      files[files.size() - 1 - prng_.Below(std::min(kRecent, files.size()))];
  lock.unlock();
  // It may have lost all uploads, and a repository that never had a file takes any pointer.
  if (repository.unchecked) {
    QUORATE_TRY(Upload(life, repository));
  }
  return std::optional(recent);
}

git::SmallPush SimulatedClient::MakeLfsPush(git::ObjectFormat format, const std::string& value,
                                            const std::vector<git::ObjectId>& parents,
                                            const std::optional<git::LfsPointer>& file) {
  if (!file) {
    return git::MakeSmallPush(format, value, parents);
  }
  git::PackBuilder builder(format);
  git::SmallPush push;
  push.blob = builder.Blob(value);
  push.tree = builder.Tree(
      {{"100644", "file", push.blob}, {"100644", "large", builder.Blob(PointerText(*file))}});
  push.commit = builder.Commit({.tree = push.tree, .parents = parents});
  push.pack = builder.Finish();
  return push;
}

Result<bool> SimulatedClient::LacksLfsFile(cluster::Repository& open, const git::Object& object) {
  const std::optional<git::LfsPointer> pointer =
      object.type == git::ObjectType::kBlob ? git::ParseLfsPointer(object.content) : std::nullopt;
  if (!pointer) {
    return false;
  }
  const txn::Snapshot snapshot = QUORATE_TRY(open.transactions().LocalSnapshot());
  return !QUORATE_TRY(txn::FindLfsFile(snapshot, pointer->id)).has_value();
}

Result<std::optional<txn::LfsLock>> SimulatedClient::ReadLock(NodeLife& life,
                                                              cluster::Repository& open,
                                                              SimulatedRepository& repository) {
  const std::optional<std::uint64_t> before = repository.lock.held();
  const txn::Snapshot current = QUORATE_TRY(ReadCurrent(life, open));
  std::optional<txn::LfsLock> found = QUORATE_TRY(txn::FindLfsLock(current, kLockedPath));
  if (life.dead()) {
    return Error(Code::kUnavailable, "the node is dead");
  }
  ValidateRegister(life, repository.name,
                   repository.lock.OnRead(before, found ? std::optional(found->id) : std::nullopt));
  return found;
}

Status SimulatedClient::ToggleLock(NodeLife& life, cluster::Repository& open,
                                   SimulatedRepository& repository) {
  const std::optional<txn::LfsLock> found = QUORATE_TRY(ReadLock(life, open, repository));
  if (found && prng_.OneIn(3)) {
    return Ok();
  }
  txn::Transaction transaction = QUORATE_TRY(open.transactions().Begin({}));
  const txn::LfsLock wanted{.path = kLockedPath, .id = prng_.Next()};
  if (found) {
    repository.lock.OnRemoving(found->id);
    QUORATE_TRY(txn::StageLfsUnlock(transaction, *found));
  } else {
    QUORATE_TRY(txn::StageLfsLock(transaction, wanted));
    // Another client may be quicker.
    std::this_thread::sleep_for(std::chrono::milliseconds(prng_.Below(50)));
  }
  QUORATE_TRY(txn::AwaitCommit(open.transactions(), std::move(transaction)));
  if (!life.dead()) {
    ++place_.acknowledged;
    ValidateRegister(life, repository.name,
                     found ? std::nullopt : repository.lock.OnAcknowledged(wanted.id));
  }
  return Ok();
}

// Each acknowledged file was committed, and this replica has the bytes of those that are not pruned.
Result<std::string> SimulatedClient::CheckLfs(NodeLife& life, cluster::Repository& open,
                                              SimulatedRepository& repository) {
  QUORATE_TRY(ReadLock(life, open, repository));
  std::unique_lock lock(repository.mutex);
  const std::vector<git::LfsPointer> uploaded = repository.uploaded;
  lock.unlock();
  const objects::LfsStore::Hold hold = open.objects().lfs().HoldAll();
  const txn::Snapshot current = QUORATE_TRY(ReadCurrent(life, open));
  const std::set<std::string> changed = QUORATE_TRY(ListChangedLfsKeys(current, open.id()));
  for (const git::LfsPointer& file : uploaded) {
    if (!changed.contains(txn::LfsFileKey(file.id))) {
      ValidateRegister(life, repository.name, fmt::format("LFS file {} is lost", file.id.ToHex()));
    }
  }
  QUORATE_TRY(txn::ForEachLfsFile(current, [&](const txn::LfsFile& file) {
    if (const Status whole = file.is_in_bucket() ? Ok() : CheckLfsBytes(open, file.id); !whole) {
      Validate(life, repository.name, whole.error().ToString());
    }
    return Ok();
  }));
  QUORATE_TRY(place_.lfs_bucket == nullptr ? Ok() : CheckLfsCopies(life, open, repository));
  return DescribeLfs(current);
}

// A purge does not wait for readers, so a missing copy counts only if a later snapshot still names it.
Status SimulatedClient::CheckLfsCopies(NodeLife& life, cluster::Repository& open,
                                       SimulatedRepository& repository) {
  const txn::Snapshot current = QUORATE_TRY(ReadCurrent(life, open));
  return txn::ForEachLfsFile(current, [&](const txn::LfsFile& file) -> Status {
    if (!file.is_in_bucket() || repository.forgiven || place_.lfs_bucket->Has(file)) {
      return Ok();
    }
    if (QUORATE_TRY(txn::FindLfsFile(QUORATE_TRY(ReadCurrent(life, open)), file.id)) == file) {
      Validate(life, repository.name,
               fmt::format("the bucket has lost LFS file {}", file.id.ToHex()));
    }
    return Ok();
  });
}

Result<std::string> SimulatedClient::ReadLfs(NodeLife& life, SimulatedRepository& repository) {
  std::string text;
  QUORATE_TRY(
      Send(life, repository, service::Effect::kReads, [&](const ServedRequest& at) -> Status {
        const txn::Snapshot current = QUORATE_TRY(ReadCurrent(at.life, *at.open));
        text = QUORATE_TRY(DescribeLfs(current));
        return Ok();
      }));
  return text;
}

Result<std::string> SimulatedClient::ReadRestoredLfs(NodeLife& life, const std::string& name) {
  const Handle open = QUORATE_TRY(life.world().Find(name));
  const txn::Snapshot current = QUORATE_TRY(txn::AwaitSnapshot(open->transactions()));
  QUORATE_TRY(txn::ForEachLfsFile(
      current, [&open](const txn::LfsFile& file) { return CheckLfsBytes(*open, file.id); }));
  return DescribeLfs(current);
}

}  // namespace quorate::sim
