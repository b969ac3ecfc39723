#include "archive/restore/server_restore.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/mirrors.h"
#include "access/ownership.h"
#include "access/records.h"
#include "access/renaming.h"
#include "archive/contents/positions.h"
#include "archive/contents/purge_records.h"
#include "archive/restore/empty_fork.h"
#include "archive/restore/hook_positions.h"
#include "archive/restore/revocations.h"
#include "base/catch_exceptions.h"
#include "base/mutex.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/event_feed.h"
#include "env/thread.h"
#include "env/wait.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

using Found = Result<std::shared_ptr<cluster::Repository>>;

constexpr std::size_t kRestoredAtOnce = 6;  // They mostly wait for syncs and for the bucket.
constexpr std::size_t kKeysAtOnce = 1000;

Found FindOpened(cluster::RepositoryManager& repositories, const std::string& name) {
  return env::Await<Found>([&](auto done) { repositories.Find(name, std::move(done)); });
}

// Finds what an interrupted restore has made.
Found FindOrCreate(cluster::RepositoryManager& repositories, const ArchivedRepository& archived,
                   const ArchivedRepository* origin) {
  Found found = FindOpened(repositories, archived.name);
  if (found || found.error().code() != Code::kNotFound) {
    return found;
  }
  const auto creation =
      archived.creation.unix_seconds == 0 ? std::nullopt : std::optional(archived.creation);
  if (origin != nullptr && MakeEmptyFork(repositories, archived, /*refuses_pushes=*/false,
                                         {.from = origin->name,
                                          .to = archived.name,
                                          .actor = "quorate",
                                          .stage_refs = {},
                                          .creation = creation})) {
    return FindOpened(repositories, archived.name);
  }
  return env::Await<Found>([&](auto done) {
    repositories.Create({.name = archived.name,
                         .format = archived.format,
                         .default_branch = archived.default_branch,
                         .takes_settings = true,
                         .creation = creation},
                        std::move(done));
  });
}

// The repository whose files each fork shares. That is its closest origin that is restored too. If all are deleted, the
// last fork that was made of them takes their place, because it has most of their history.
std::map<PartitionId, PartitionId> ChooseOrigins(const Contents& contents) {
  std::set<PartitionId> present;
  for (const ArchivedRepository& archived : contents.repositories) {
    present.insert(archived.partition);
  }
  std::map<PartitionId, PartitionId> origins;
  std::map<PartitionId, const ArchivedRepository*> successors;  // By deleted origin.
  for (const ArchivedRepository& fork : contents.repositories) {
    PartitionId origin = fork.identity.forked_from;
    if (origin == PartitionId{}) {
      continue;
    }
    for (std::set<PartitionId> seen; !present.contains(origin) && seen.insert(origin).second;) {
      const PartitionId above = cluster::FindOriginOfDeletedFork(contents.server.records, origin);
      origin = above == PartitionId{} ? origin : above;
    }
    origins.emplace(fork.partition, origin);
    if (!present.contains(origin)) {
      const ArchivedRepository*& last = successors.try_emplace(origin, &fork).first->second;
      last = fork.identity.forked_at > last->identity.forked_at ? &fork : last;
    }
  }
  for (auto& [fork, origin] : origins) {
    origin = present.contains(origin) ? origin : successors.at(origin)->partition;
  }
  std::erase_if(origins, [](const auto& one) { return one.first == one.second; });
  return origins;
}

class ServerRestorer {
 public:
  ServerRestorer(const ArchiveFiles& files, const RestoreOptions& options, cluster::Node& node,
                 const OnRestored& on_restored, const UseRestored& use)
      : files_(files), options_(options), node_(node), on_restored_(on_restored), use_(use) {}

  // Each generation of forks after its origins.
  Status Run(const Contents& contents) {
    // A caller with `use_` keeps no repository, and so gains nothing by other origins than the recorded ones.
    chosen_ = use_ ? std::map<PartitionId, PartitionId>() : ChooseOrigins(contents);
    if (options_.with_consumers && !use_) {
      hooks_.emplace(contents);
      recorded_names_ = FindRepositoryNames(contents.server.records);
    }
    std::map<PartitionId, const ArchivedRepository*> left;
    for (const ArchivedRepository& archived : contents.repositories) {
      left.emplace(archived.partition, &archived);
      origins_.insert(OriginOf(archived));
    }
    while (!left.empty()) {
      std::vector<const ArchivedRepository*> generation;
      for (const auto& [partition, archived] : left) {
        if (!left.contains(OriginOf(*archived)) ||
            (generation.empty() && partition == left.rbegin()->first)) {
          generation.push_back(archived);
        }
      }
      QUORATE_TRY(RunTogether(generation));
      for (const ArchivedRepository* archived : generation) {
        done_.insert(left.extract(archived->partition));
      }
    }
    return use_ ? Ok()
                : RecordRestoredFamilies(node_.metadata(), node_.repositories(),
                                         contents.repositories);
  }

 private:
  PartitionId OriginOf(const ArchivedRepository& archived) const {
    const auto chosen = chosen_.find(archived.partition);
    return chosen == chosen_.end() ? archived.identity.forked_from : chosen->second;
  }

  Status RunTogether(const std::vector<const ArchivedRepository*>& generation) {
    std::atomic<std::size_t> next = 0;
    const auto work = [&] {
      for (std::size_t i = next++; i < generation.size(); i = next++) {
        if (Status done = RunOne(*generation[i]); !done) {
          next = generation.size();
          const MutexLock lock(mutex_);
          failure_ =
              failure_ ? Status(std::move(done).error().Wrap(generation[i]->name)) : failure_;
        }
      }
    };
    std::vector<env::Thread> threads;
    while (threads.size() < std::min(kRestoredAtOnce, generation.size())) {
      threads.emplace_back("restore", work);
    }
    threads.clear();
    const MutexLock lock(mutex_);
    return failure_;
  }

  Status RunOne(const ArchivedRepository& archived) {
    Result<Restored> begun = CatchExceptions([&] { return CreateAndFill(archived); });
    const bool is_settled =
        begun && (begun->end || begun->end.error().code() == Code::kCorruption ||
                  begun->end.error().code() == Code::kNotFound);
    Restored restored = begun ? *std::move(begun) : Restored{.end = begun.error()};
    if (!is_settled) {
      if (!IsLasting(restored.end.error(), files_, options_, node_.membership(),
                     node_.repositories())) {
        return restored.end;
      }
      restored.end = AsLasting(restored.end.error());
      if (node_.catalog().Knows(archived.name)) {
        restored.warnings.emplace_back(
            "it may still have objects that were purged, or that only its origin should have");
      }
    }
    MutexLock lock(mutex_);
    on_restored_(archived, restored);
    lock.Unlock();
    return use_ ? use_(archived, restored) : Ok();
  }

  // After a repeated move, the repository's own hooks still have the recorded name as their scope.
  std::map<std::string, Lsn> FindHookPositions(const ArchivedHooks& hooks,
                                               const ArchivedRepository& archived) const {
    std::map<std::string, Lsn> positions = hooks.PositionsIn(archived);
    const auto recorded = recorded_names_.find({archived.partition, archived.identity.random});
    if (recorded != recorded_names_.end() && recorded->second != archived.name) {
      positions.merge(hooks.PositionsIn({.name = recorded->second, .position = archived.position}));
    }
    return positions;
  }

  Result<Restored> CreateAndFill(const ArchivedRepository& archived) {
    const auto origin = done_.find(OriginOf(archived));
    const bool shares =
        origin != done_.end() &&
        QUORATE_TRY(MayShareWithOrigin(files_, archived, origin->second->format, options_.until));
    const auto repository = QUORATE_TRY(
        FindOrCreate(node_.repositories(), archived, shares ? origin->second : nullptr));
    const Found source =
        shares ? FindOpened(node_.repositories(), origin->second->name) : Found(nullptr);
    RestoreOptions options = options_;
    options.origin = source ? source->get() : nullptr;
    if (hooks_) {
      options.hooks = FindHookPositions(*hooks_, archived);
    }
    Restored restored = RestoreRepository(files_, archived, options, node_, *repository);
    // It has a pack for each segment, and each of its forks would repack those again. A failure only costs that space.
    if (restored.end && !use_ && origins_.contains(archived.partition) &&
        repository->transactions().SyncObjects()) {
      static_cast<void>(repository->Repack({}));
    }
    return restored;
  }

  const ArchiveFiles& files_;
  const RestoreOptions& options_;
  cluster::Node& node_;
  const OnRestored& on_restored_;
  const UseRestored& use_;
  std::map<PartitionId, const ArchivedRepository*> done_;  // Changes only between generations.
  // These four do not change once the work has begun.
  std::optional<ArchivedHooks> hooks_;
  std::map<RepositoryKey, std::string> recorded_names_;
  std::map<PartitionId, PartitionId> chosen_;
  std::set<PartitionId> origins_;
  Mutex mutex_;
  Status failure_ QUORATE_GUARDED_BY(mutex_);
};

bool IsOwnerMissing(const std::string& owner, const ServerRecords& records) {
  const std::optional<std::string> user = access::FindPresentOwner(owner);
  return user &&
         !records.contains(access::Key{.kind = access::Key::Kind::kUser, .first = *user}.Encode());
}

// The epochs of the archived catalog mean nothing in the new one. The restored entries have no epoch, so a hook without a
// restored position starts after them. Mirrors pause, so that a test of the restore pushes nothing old.
Status AdaptToNewServer(const access::Key& key, const ServerRecords& records, std::string& value) {
  if (key.kind == access::Key::Kind::kWebhook) {
    access::Webhook webhook = QUORATE_TRY(access::DecodeWebhook(value));
    webhook.epoch = access::kFirstEpoch;
    if (IsOwnerMissing(webhook.owner, records)) {
      access::Disown(webhook);
    }
    value = access::Encode(webhook);
  } else if (key.kind == access::Key::Kind::kScript && key.first == "post-receive") {
    access::Script script = QUORATE_TRY(access::DecodeScript(value));
    script.epoch = access::kFirstEpoch;
    value = access::Encode(script);
  } else if (key.kind == access::Key::Kind::kMirrors) {
    std::vector<access::Mirror> mirrors = QUORATE_TRY(access::DecodeMirrors(value));
    for (access::Mirror& mirror : mirrors) {
      mirror.paused = true;
      if (IsOwnerMissing(mirror.added_by, records)) {
        access::Disown(mirror);
      }
    }
    value = access::Encode(mirrors);
  }
  return Ok();
}

// Its repository was left out, or a restored one has this former name.
bool IsVoidRecord(const access::Key& key, const std::string& present,
                  const std::set<std::string>& restored, const ServerRecords& records) {
  if (key.kind == access::Key::Kind::kPreparedName) {  // The name must then be reserved.
    return !restored.contains(key.first) &&
           records.contains(std::string(access::kCatalogKeyPrefix) + key.first);
  }
  if (key.kind == access::Key::Kind::kMirrors) {
    return !restored.contains(key.first);
  }
  return key.kind == access::Key::Kind::kFormerName &&
         (!restored.contains(present) || restored.contains(key.first));
}

// A user may have credentials outside the archive, at a proxy or as a robot, so none stays an administrator. A server
// without users would admit everybody, so it gets one.
Result<ServerRecords> WithoutRights(const ServerRecords& records, std::int64_t now_unix_micros) {
  ServerRecords closed;
  for (const auto& [key, value] : records) {
    const std::optional<access::Key> parsed = access::ParseKey(key);
    if (parsed && parsed->kind == access::Key::Kind::kUser) {
      access::User user = QUORATE_TRY(access::DecodeUser(value));
      user.administrator = false;
      closed[key] = access::Encode(user);
    } else if (parsed && (parsed->kind == access::Key::Kind::kGroup ||
                          parsed->kind == access::Key::Kind::kMember ||
                          parsed->kind == access::Key::Kind::kFormerName ||
                          parsed->kind == access::Key::Kind::kQuota ||
                          parsed->kind == access::Key::Kind::kRules ||
                          parsed->kind == access::Key::Kind::kStorage)) {
      closed[key] = value;
    }
  }
  KeepAuthenticationOn(closed, now_unix_micros);
  return closed;
}

Result<std::set<std::string>> ListNamesBeforeMoves(const txn::Snapshot& meta,
                                                   const std::vector<RepeatedMove>& moves) {
  std::set<std::string> names;
  for (const auto& [name, record] : QUORATE_TRY(cluster::ReadCatalog(meta))) {
    names.insert(name);
  }
  for (auto move = moves.rbegin(); move != moves.rend(); ++move) {
    if (names.erase(move->to) > 0) {
      names.insert(move->from);
    }
  }
  return names;
}

Status MoveSettings(const cluster::Metadata& metadata, const std::vector<RepeatedMove>& moves) {
  for (const RepeatedMove& move : moves) {
    QUORATE_TRY(metadata.ChangeAccess("quorate").Run([&move](txn::Transaction& transaction) {
      return access::StageRenaming(transaction,
                                   {.from = move.from, .to = move.to, .reuses_name = true});
    }));
  }
  return Ok();
}

}  // namespace

Status RestoreRepositories(const ArchiveFiles& files, const Contents& contents,
                           const RestoreOptions& options, cluster::Node& node,
                           const OnRestored& on_restored, const UseRestored& use) {
  return ServerRestorer(files, options, node, on_restored, use).Run(contents);
}

Status RestoreAccess(const ServerState& server, const cluster::Metadata& metadata,
                     std::int64_t now_unix_micros, const std::vector<RepeatedMove>& moves) {
  KeyValues values;
  // An interrupted attempt may have moved settings, or written keys that the archive has lost since.
  // The repositories that the restore has created are not new to a reader of the feed.
  const txn::Snapshot before = QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
  QUORATE_TRY(before.ForEachKey("", [&values](std::string_view key, std::string_view) {
    if (access::ParseKey(key) || key.starts_with(cluster::kFeedKeys)) {
      values[std::string(key)] = std::nullopt;
    }
    return true;
  }));
  const std::set<std::string> names = QUORATE_TRY(ListNamesBeforeMoves(before, moves));
  ServerRecords records = server.damage.empty()
                              ? server.records
                              : QUORATE_TRY(WithoutRights(server.records, now_unix_micros));
  for (auto& [key, value] : records) {
    if (const std::optional<access::Key> parsed = access::ParseKey(key);
        parsed && !IsVoidRecord(*parsed, value, names, records)) {
      QUORATE_TRY(AdaptToNewServer(*parsed, records, value));
      values[key] = std::move(value);
    }
  }
  for (const auto& [key, value] : server.records) {
    if (key.starts_with(cluster::kFeedKeys) && !key.starts_with(cluster::kHeldEventKeys)) {
      values[key] = value;
    }
  }
  while (!values.empty()) {
    KeyValues some;
    while (some.size() < kKeysAtOnce && !values.empty()) {
      some.insert(values.extract(values.begin()));
    }
    QUORATE_TRY(CommitKeys(metadata.meta, some, {}));
  }
  QUORATE_TRY(metadata.events.Publish({.type = "feed.restored"}));
  return MoveSettings(metadata, moves);
}

}  // namespace quorate::archive
