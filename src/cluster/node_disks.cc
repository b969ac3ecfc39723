// How a node opens its store, makes sure that its volumes belong together, and keeps their marks.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/internal/node_impl.h"
#include "cluster/recovery/damaged_log.h"
#include "cluster/recovery/disk_repair.h"
#include "cluster/transfer/transfer_windows.h"
#include "kv/rocksdb_store.h"
#include "log/member_watch.h"

namespace quorate::cluster {

Status Node::Impl::OpenDisks() {
  data_ = QUORATE_TRY(DataDirectory::Open(options_.data_directory, env_.files));
  marks_ = std::make_unique<VolumeMarks>(*data_, env_.files);
  QUORATE_TRY(OpenStore());
  records_ = std::make_unique<LocalRecords>(*stores_->store);
  QUORATE_TRY(records_->Load());
  QUORATE_TRY(CheckVolumes());
  QUORATE_TRY(env_.files.CreateDirectories(data_->partitions()));
  if (const LostWrites lost = QUORATE_TRY(FindLostWrites(*data_, env_.files));
      lost.any && lost.others.empty()) {
    if (const auto aside =
            QUORATE_TRY(MoveUnknownFoldersAside(*data_, *stores_->logs, env_.files))) {
      env_.logger.Warn("unknown folders set aside", {{"path", *aside}});
    }
  }
  for (const std::string& place : QUORATE_TRY(data_->Places())) {
    QUORATE_TRY(volumes_.Use(place));
  }
  return Ok();
}

Status Node::Impl::OpenStore() {
  OpenedStore opened = QUORATE_TRY(options_.open_store ? options_.open_store() : OpenRocksDb());
  writes_ = opened.writes;
  auto stores = std::make_shared<NodeStores>();
  stores->files = files_;
  stores->store =
      log::WatchMembers(TimeStore(std::move(opened.store), disk_times_),
                        [changed = changed_](StorageId id) { changed->Add(PartitionOf(id)); });
  stores->states = std::make_unique<kv::GroupWriter>(*stores->store, env_.storage.NewStrand());
  stores->logs = std::make_unique<log::LogStore>(*stores->store, env_.log.NewStrand(),
                                                 log::LogStoreOptions{}, env_.logger, env_.metrics);
  stores->windows = std::make_shared<TransferWindows>(env_.clock, env_.metrics);
  stores_ = std::move(stores);
  return Ok();
}

Result<OpenedStore> Node::Impl::OpenRocksDb() {
  if (const std::optional<DiskFault> fault = ExamineStoreFiles(*data_, *marks_,
                                                               {.files = env_.files,
                                                                .pool = env_.log,
                                                                .logger = env_.logger,
                                                                .metrics = env_.metrics})) {
    return fault->Explain(data_->path(), !marks_->others().empty());
  }
  kv::RocksDbOptions options;
  // The last user of a repository may keep the store for longer than the node lives.
  options.on_damage = [damage = store_damage_, &logger = env_.logger,
                       data = data_->path()](const Error& error) {
    if (damage->Note(error)) {
      logger.Fail("store: damaged",
                  {{"reason", error.message()},
                   {"then", fmt::format("stop the node, and run `quorate repair {}`", data)}});
    }
  };
  auto store = kv::RocksDbStore::Open(data_->database(), options, env_.logger);
  if (!store && store.error().code() == Code::kCorruption &&
      QUORATE_TRY(AcceptDamagedLog(store.error()))) {
    options.accept_damaged_wal = true;
    store = kv::RocksDbStore::Open(data_->database(), options, env_.logger);
  }
  if (!store) {
    return data_->bootstrapped() && IsFaultOfStore(store.error())
               ? ExplainDamagedStore(store.error())
               : store.error();
  }
  if ((*store)->was_torn()) {
    events_.Add("dropped the torn end of its log, as a power cut leaves it");
  }
  const kv::WriteNumbers* const writes = store->get();
  return OpenedStore{.store = *std::move(store), .writes = writes};
}

// Returns whether the store may be opened without the damaged part of its log.
Result<bool> Node::Impl::AcceptDamagedLog(const Error& damage) {
  const std::vector<std::string> others =
      options_.links == nullptr ? std::vector<std::string>() : OthersWithEverything(*data_, env_);
  if (others.empty() && !options_.accept_damaged_wal) {
    return false;
  }
  if (const Status kept = KeepDamagedStore(*data_, env_.files); !kept) {
    return ExplainDamagedStore(
        Error(damage.code(), fmt::format("{}; the store cannot be copied: {}", damage.message(),
                                         kept.error().message())));
  }
  QUORATE_TRY(NoteLostWrites(damage.message(), others));
  return true;
}

Status Node::Impl::NoteLostWrites(const std::string& reason,
                                  const std::vector<std::string>& others) {
  env_.logger.Warn(
      "store: damaged",
      {{"reason", reason},
       {"then", others.empty() ? "an operator accepts it"
                               : "other nodes have everything: this one joins them again"}});
  events_.Add("found its log damaged");
  return MarkLostWrites(*data_, others, env_.files);
}

Error Node::Impl::ExplainDamagedStore(const Error& error) const {
  const DiskFault fault{.kind = DiskFault::Kind::kStore, .what = error.message()};
  return fault.Explain(data_->path(), !marks_->others().empty());
}

Status Node::Impl::CheckVolumes() {
  std::optional<DiskFault> fault = QUORATE_TRY(marks_->Compare(marked_store()));
  if (!fault) {
    return Ok();
  }
  const std::vector<std::string> others =
      options_.links == nullptr
          ? std::vector<std::string>()
          : OthersWithEverything(*data_, *stores_->store, *stores_->logs, env_.files);
  const bool can_rejoin = !others.empty() || !marks_->others().empty();
  const bool is_noted = env_.files.Exists(data_->lost_writes());
  if (fault->kind != DiskFault::Kind::kOlderStore || (!is_noted && others.empty())) {
    return fault->Explain(data_->path(), can_rejoin);
  }
  // The manifest is intact, so only the log has lost its end. That has the same remedy as damage in the log.
  QUORATE_TRY(is_noted ? Ok() : NoteLostWrites(fault->what, others));
  marks_->ForgetWrites();
  fault = QUORATE_TRY(marks_->Compare(marked_store()));
  return fault ? fault->Explain(data_->path(), can_rejoin) : marks_->Write(marked_store());
}

MarkedStore Node::Impl::marked_store() {
  return {
      .store = *stores_->store, .writes = *writes_, .logs = *stores_->logs, .records = *records_};
}

// Returns whether they have changed.
bool Node::Impl::NoteOthersInMarks() {
  const std::vector<ReplicaId> voters = meta_->transactions().members().voters;
  if (others_ == nullptr || voters.empty()) {
    return false;
  }
  std::vector<std::string> addresses;
  if (voters.size() > 2 || std::ranges::count(voters, meta_->replica()) == 0) {
    for (const peer::PeerState& peer : others_->links()->Peers()) {
      addresses.push_back(peer.address);
    }
  }
  std::erase(addresses, "");
  return marks_->SetOthers(std::move(addresses));
}

// A failure stops nothing: the former marks stay valid, and a node with a full disk must still serve.
void Node::Impl::MarkVolumes() {
  for (const std::string& path : volumes_.MountPoints()) {
    marks_->NoteVolume(path);
  }
  const Status marked = marks_->Write(marked_store());
  if (!marked && marked.error().code() == Code::kCorruption) {
    store_damage_->Note(marked.error());  // The next start would be refused.
  }
  if (const bool failed_before = marking_fails_.exchange(!marked); !marked && !failed_before) {
    env_.logger.Warn("volumes not marked", {{"reason", marked.error().message()}});
  }
}

}  // namespace quorate::cluster
