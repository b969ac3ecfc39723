#include "cluster/partition/released_lfs_files.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/partition/partition.h"
#include "git/config/lfs_config.h"
#include "git/object/lfs_pointer.h"
#include "git/object/object.h"
#include "git/object/parsed_object.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::string_view kReleasedLfsKeys = "prune/lfs/";
constexpr std::string_view kLfsStoreKey = "prune/lfs-store";
constexpr std::size_t kReleaseKeysPerEntry = 10'000;

// A key without a value is deleted.
using ReleaseKeys = std::map<std::string, std::optional<std::string>>;

Status WriteReleaseKeys(txn::TransactionManager& transactions, const ReleaseKeys& keys) {
  for (auto begin = keys.begin(), end = begin; begin != keys.end(); begin = end) {
    QUORATE_TRY(txn::RunTransaction(transactions, {}, [&](txn::Transaction& change) -> Status {
      end = begin;
      for (std::size_t count = 0; end != keys.end() && count < kReleaseKeysPerEntry; ++end) {
        QUORATE_TRY(change.StageKey(end->first, std::nullopt, end->second));
        ++count;
      }
      return Ok();
    }));
  }
  return Ok();
}

struct RecordedReleases {
  std::set<Sha256Digest> stored;
  ReleaseKeys obsolete;
};

Result<RecordedReleases> ReadReleases(const txn::Snapshot& snapshot) {
  std::map<std::string, std::string> keys;
  QUORATE_TRY(
      snapshot.ForEachKey(kReleasedLfsKeys, [&keys](std::string_view key, std::string_view value) {
        keys.emplace(key, value);
        return true;
      }));
  RecordedReleases releases;
  for (const auto& [key, added] : keys) {
    const std::optional<Sha256Digest> id = git::ParseLfsId(key.substr(kReleasedLfsKeys.size()));
    const auto file = id ? QUORATE_TRY(txn::FindLfsFile(snapshot, *id)) : std::nullopt;
    if (file && std::to_string(file->added_unix_micros) == added) {
      releases.stored.insert(file->id);
    } else {
      releases.obsolete.emplace(key, std::nullopt);
    }
  }
  return releases;
}

Result<bool> NamesLfsStore(objects::ObjectStore& objects, const git::ObjectId& commit,
                           const std::stop_token& cancelled) {
  if (cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the pruning was stopped");
  }
  const auto find = [&objects](const git::ObjectId& id) {
    return objects.Find(id, git::kParsedObjectBytesMax);
  };
  return !QUORATE_TRY(git::FindLfsUrls(find, commit)).empty();
}

Result<bool> BranchNamesLfsStore(const txn::Snapshot& snapshot, objects::ObjectStore& objects,
                                 const std::stop_token& cancelled) {
  std::set<git::ObjectId> tips;
  const auto info = QUORATE_TRY(snapshot.FindRepository(kFirstRepository));
  std::optional<txn::RefValue> head = info ? std::optional(info->head) : std::nullopt;
  if (head && !head->symref.empty()) {
    head = QUORATE_TRY(snapshot.FindRef(kFirstRepository, head->symref));
  }
  if (head && head->symref.empty()) {
    tips.insert(head->id);
  }
  QUORATE_TRY(snapshot.ForEachRef(kFirstRepository, "refs/heads/", [&tips](const txn::Ref& ref) {
    if (ref.value.symref.empty()) {
      tips.insert(ref.value.id);
    }
    return true;
  }));
  for (const git::ObjectId& tip : tips) {
    if (QUORATE_TRY(NamesLfsStore(objects, tip, cancelled))) {
      return true;
    }
  }
  return false;
}

// Skips damaged objects, so that they can be pruned.
Result<bool> PlanNamesLfsStore(objects::ObjectStore& objects, const objects::DropPlan& plan,
                               const std::stop_token& cancelled) {
  constexpr std::uint64_t kCommitBytesMax = 256 << 10;  // Saves reading the large files.
  const auto names_store = [&](const git::ObjectId& id) -> Result<bool> {
    const std::optional<git::Object> object = QUORATE_TRY(objects.Find(id, kCommitBytesMax));
    return object && object->type == git::ObjectType::kCommit &&
           QUORATE_TRY(NamesLfsStore(objects, id, cancelled));
  };
  const std::size_t size = git::RawSize(objects.format());
  for (std::string_view rest = plan.names(); !rest.empty(); rest.remove_prefix(size)) {
    Result<bool> found =
        names_store(git::ObjectId::FromRaw(objects.format(), rest.substr(0, size)).value());
    if (found ? *found
              : found.error().code() != Code::kCorruption &&
                    found.error().code() != Code::kResourceExhausted) {
      return found;
    }
  }
  return false;
}

Result<ReleaseKeys> FindReleaseKeys(const txn::Snapshot& snapshot, objects::ObjectStore& objects,
                                    const objects::DropPlan& plan, const std::stop_token& cancelled,
                                    LfsRelease& release) {
  std::set<Sha256Digest> pointed_to;
  const auto add = [&pointed_to](const git::LfsPointer& pointer, const git::ObjectId&) {
    pointed_to.insert(pointer.id);
    return Ok();
  };
  QUORATE_TRY(objects.ForEachLfsPointerAmong(plan.names(), add, cancelled));
  ReleaseKeys keys;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&](const txn::LfsFile& file) -> Status {
    // A damaged pointer is known by its id.
    if (pointed_to.contains(file.id) ||
        plan.Contains(QUORATE_TRY(IdOfUsualPointer(objects.format(), file)))) {
      release.files.insert(file.id);
      keys[std::string(kReleasedLfsKeys) + file.id.ToHex()] =
          std::to_string(file.added_unix_micros);
    }
    return Ok();
  }));
  release.names_store = !QUORATE_TRY(snapshot.FindKey(kLfsStoreKey)) &&
                        QUORATE_TRY(PlanNamesLfsStore(objects, plan, cancelled));
  if (release.names_store) {
    keys[std::string(kLfsStoreKey)] = "1";  // Its place in the order puts it into the first entry.
  }
  return keys;
}

}  // namespace

Result<git::ObjectId> IdOfUsualPointer(git::ObjectFormat format, const txn::LfsFile& file) {
  return git::HashObject(format, git::ObjectType::kBlob,
                         git::LfsPointerText(file.id.ToHex(), file.size));
}

Result<LfsRelease> RecordLfsRelease(txn::TransactionManager& transactions,
                                    objects::ObjectStore& objects, const objects::DropPlan& plan,
                                    const std::stop_token& cancelled) {
  LfsRelease release;
  if (!QUORATE_TRY(QUORATE_TRY(transactions.LocalSnapshot()).HasHadLfsFiles())) {
    return release;
  }
  const ReleaseKeys keys = QUORATE_TRY(FindReleaseKeys(QUORATE_TRY(transactions.LocalSnapshot()),
                                                       objects, plan, cancelled, release));
  const Status written = WriteReleaseKeys(transactions, keys);
  QUORATE_TRY(!written && written.error().code() == Code::kResourceExhausted ? Ok() : written);
  return release;
}

Result<std::set<Sha256Digest>> FindPrunableLfsFiles(txn::TransactionManager& transactions,
                                                    objects::ObjectStore& objects,
                                                    std::set<Sha256Digest> released,
                                                    const std::stop_token& cancelled) {
  const txn::Snapshot snapshot = QUORATE_TRY(transactions.LocalSnapshot());
  if (QUORATE_TRY(snapshot.FindKey(kLfsStoreKey))) {
    return std::set<Sha256Digest>();
  }
  released.merge(QUORATE_TRY(ReadReleases(snapshot)).stored);
  if (!released.empty() && QUORATE_TRY(BranchNamesLfsStore(snapshot, objects, cancelled))) {
    released.clear();
  }
  return released;
}

Status ForgetRemovedLfsFiles(txn::TransactionManager& transactions) {
  const RecordedReleases releases =
      QUORATE_TRY(ReadReleases(QUORATE_TRY(transactions.LocalSnapshot())));
  return WriteReleaseKeys(transactions, releases.obsolete);
}

}  // namespace quorate::cluster
