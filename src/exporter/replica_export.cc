#include "exporter/replica_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/disk/inventory_record.h"
#include "cluster/partition/partition.h"
#include "exporter/bare_writer.h"
#include "git/object/lfs_pointer.h"
#include "objects/git_lfs_layout.h"
#include "objects/inventory.h"
#include "objects/shadow_store.h"
#include "txn/lfs_records.h"
#include "txn/stored_replica.h"
#include "txn/stored_tail.h"

namespace quorate::exporter {
namespace {

// Goes on after a pack that cannot be installed. The walk of the references shows later whether any needs it.
class TolerantInstaller final : public objects::PackInstaller {
 public:
  // `store` is open on `shadow`.
  TolerantInstaller(objects::ObjectStore& store, std::string shadow, const ExportEnv& env,
                    Report& report)
      : store_(store), shadow_(std::move(shadow)), env_(env), report_(report) {}

  // The shadow has no torn pack, and its other ones may make up for a damaged log.
  Status BeginRedo(Lsn /*durable*/) override { return Ok(); }
  Status Install(Lsn lsn, const objects::PackRecord& record,
                 std::unique_ptr<objects::QuarantinedPack> local) override {
    const std::string what = fmt::format("the objects of entry {}", lsn.value);
    const Status installed = store_.Install(lsn, record, std::move(local));
    QUORATE_TRY(Tolerate(what, installed));
    const bool may_have_others =
        !installed && record.kind == objects::PackKind::kObjects && !record.inline_bytes.empty();
    return may_have_others ? Tolerate(what, Salvage(record.inline_bytes)) : Ok();
  }
  Status Drop(Lsn lsn, std::string_view names) override { return store_.Drop(lsn, names); }
  Status CheckOrigin(PartitionId /*partition*/, Lsn /*lsn*/) override { return Ok(); }
  Result<Lsn> Flush() override { return store_.Flush(); }

  Status Tolerate(const std::string& what, const Status& status) {
    if (status || status.error().code() == Code::kResourceExhausted) {
      return status;
    }
    report_.warnings.push_back(what + " cannot be read: " + status.error().message());
    return Ok();
  }

 private:
  // One delta on a lost object must not cost the whole push.
  Status Salvage(std::string_view pack) {
    QUORATE_TRY(store_.Flush());
    QUORATE_TRY(objects::SalvageIntoShadow(shadow_, store_.format(), pack, env_.scratch_files,
                                           env_.children));
    return Ok();
  }

  objects::ObjectStore& store_;
  const std::string shadow_;
  const ExportEnv& env_;
  Report& report_;
};

bool HasKey(const Result<txn::Snapshot>& state, std::string_view key) {
  const Result<std::optional<std::string>> value = state ? state->FindKey(key) : state.error();
  return value && value->has_value();
}

class ReplicaExport {
 public:
  ReplicaExport(const NamedPartition& named, const StoppedData::Replica& replica,
                const StoppedData& data, const StoredNames& names, const ExportEnv& env)
      : named_(named),
        replica_(replica),
        data_(data),
        env_(env),
        folder_(replica.folder),
        state_(replica.has_records ? data.ReadState(replica.storage_id)
                                   : Error(Code::kCorruption, "the store has no records of it")),
        tail_(state_ ? txn::ReadStoredTail(*state_, data.logs()) : txn::StoredTail()),
        purges_(names.FindPurges(named.partition)) {}

  // The replica is intact, and has not got the entry that creates its repository.
  bool IsEmpty() const {
    if (!state_ || !tail_.end || tail_.created || data_.has_lost_writes()) {
      return false;
    }
    const auto info = state_->FindRepository(kOnlyRepository);
    return info && !info->has_value();
  }

  // In Raft's order, so the newest replica of a majority has every acknowledged push.
  void AddPosition(Edition& edition) const {
    edition.is_known = state_ && tail_.end;
    edition.position = {tail_.last.term.value, tail_.last.lsn.value,
                        state_ ? state_->lsn().value : 0, purges_.size()};
  }

  // Whether the result at `path` has the history of this replica. `own` is the edition of this replica.
  bool IsIn(const std::string& path, const Receipt& result, const Edition& own) const {
    Image image;
    Report unused;
    ReadImage(image, unused);
    const std::optional<txn::RefEvent> newest = image.FindNewestMove();
    const std::string last = newest ? newest->transaction_id : "";
    const bool is_empty = !newest && image.refs.size() <= 1;
    if (const std::optional<ExportedHistory> history = ReadHistory(path, env_.files)) {
      const bool is_same = last == result.transaction && result.edition.position == own.position;
      return (is_empty || is_same || history->transactions.contains(last)) &&
             std::ranges::includes(history->lfs_files, image.lfs_files);
    }
    return (is_empty || last == result.transaction) &&
           std::ranges::all_of(image.lfs_files, [&](const Sha256Digest& id) {
             return env_.files.Exists(path + "/" + objects::NameInGitLfs(id));
           });
  }

  Status Write(const std::string& shadow_path, const std::string& path, Image& image,
               Report& report) {
    ReadImage(image, report);
    image.history = ListHistory(image);
    NoteDoubts(report);
    env_.reporter.OnStep(named_.name + ": checking the source");
    const Result<Lsn> durable = state_ ? state_->ObjectsDurable() : state_.error();
    const objects::Shadow shadow =
        QUORATE_TRY(objects::MakeShadow({.from = folder_,
                                         .to = shadow_path,
                                         .format = image.format,
                                         .durable = durable ? *durable : Lsn{}},
                                        env_.scratch_files, env_.children));
    std::ranges::copy(shadow.damage, std::back_inserter(report.warnings));
    const auto store = QUORATE_TRY(objects::ObjectStore::Open(
        shadow_path, image.format, env_.scratch_files, env_.children, env_.random, {}));
    QUORATE_TRY(state_ ? InstallLog(*store, shadow_path, report) : Ok());
    JudgeOthers(shadow, *store, image, report);
    return WriteBare(image,
                     {.store = *store, .is_verified = shadow.is_verified, .original = folder_},
                     path, env_, report);
  }

 private:
  void ReadImage(Image& image, Report& report) const {
    image.has_lost_refs = data_.has_lost_writes();
    report.errors = state_ ? image.Read(*state_, tail_) : std::vector{state_.error().message()};
    if (!image.refs.contains(kHeadName)) {
      report.errors.emplace_back("the record of the repository is lost");
      image.format = objects::GuessFormatOfStore(folder_, env_.files);
      image.has_lost_refs = true;
    }
    if (image.has_lost_refs) {
      AddLfsFolder(image);
    }
    for (const auto& [hex, time] : purges_) {
      if (const auto id = git::ObjectId::FromHex(image.format, hex)) {
        image.purged[*id] = time;
      }
      if (const auto id = git::ParseLfsId(hex);
          id && TimeOfUpload(*id) <= time && image.lfs_files.erase(*id) > 0) {
        report.warnings.push_back(
            fmt::format("LFS file {} is left out, because it was purged", hex));
      }
    }
  }

  // Damage of the history shortens it, which can only make a later run keep more.
  ExportedHistory ListHistory(const Image& image) const {
    ExportedHistory history{.lfs_files = image.lfs_files};
    image.ForEachMove([&history](const txn::RefEvent& move) {
      history.transactions.insert(move.transaction_id);
      return true;
    });
    const auto add = [&history](std::string_view key) {
      if (const std::optional<Sha256Digest> id = txn::IdOfLfsFileKey(key)) {
        history.lfs_files.insert(*id);
      }
    };
    for (const auto& [key, value] : tail_.keys) {
      add(key);
    }
    static_cast<void>(ForEachLfsEvent(add));
    return history;
  }

  Status ForEachLfsEvent(const std::function<void(std::string_view key)>& visit) const {
    const txn::Snapshot state = QUORATE_TRY(state_);
    const Lsn last = QUORATE_TRY(state.LfsVersion());
    for (Lsn at; at < last;) {
      at = QUORATE_TRY(state.FindChangeAfter(kOnlyRepository, at)).value_or(last);
      for (const txn::LfsEvent& event : QUORATE_TRY(state.LfsEventsOf(at))) {
        visit(event.name);
      }
    }
    return Ok();
  }

  // A purge ends only when the bytes are gone, so these files are no purged ones.
  void AddLfsFolder(Image& image) const {
    const auto list = [this](const std::string& name) {
      const Result<std::vector<std::string>> names = env_.files.List(folder_ + "/lfs/" + name);
      return names ? *names : std::vector<std::string>();
    };
    for (const std::string& folder : list("")) {
      for (const std::string& name : list(folder)) {
        if (const auto id = git::ParseLfsId(name);
            id && !tail_.keys.contains(txn::LfsFileKey(*id))) {
          image.lfs_files.insert(*id);
        }
      }
    }
  }

  // 0 if it is unknown.
  std::int64_t TimeOfUpload(const Sha256Digest& id) const {
    if (const auto later = tail_.keys.find(txn::LfsFileKey(id)); later != tail_.keys.end()) {
      const Result<txn::LfsFile> file = txn::ParseLfsFile(later->first, later->second.value_or(""));
      return file ? file->added_unix_micros : 0;
    }
    const Result<std::optional<txn::LfsFile>> file =
        state_ ? txn::FindLfsFile(*state_, id) : state_.error();
    return file ? file->value_or(txn::LfsFile()).added_unix_micros : 0;
  }

  void NoteDoubts(Report& report) const {
    if (!named_.warning.empty()) {
      report.warnings.push_back(named_.warning);
    }
    if (tail_.deletes) {
      report.warnings.emplace_back("its log ends with its deletion, which may be unacknowledged");
    }
    if (replica_.is_set_aside || (state_ && data_.IsFenced(*state_))) {
      report.warnings.emplace_back(
          "the node had stopped using this replica, so it may be old or have another history");
    }
    if (replica_.is_set_aside) {
      report.warnings.emplace_back(
          "purges do not reach it, so it may hold objects that were purged");
    }
    if (data_.has_lost_writes()) {
      report.warnings.emplace_back("the store has lost writes, so the last changes may be missing");
    }
    const auto restoring = tail_.keys.find(std::string(cluster::kRestoreKey));
    if (restoring == tail_.keys.end() ? HasKey(state_, cluster::kRestoreKey)
                                      : restoring->second.has_value()) {
      report.errors.emplace_back("its restore from an archive had not finished");
    }
  }

  // The files that list removed and inherited objects have no checksums of their own. Nothing: there is no inventory.
  std::optional<Status> CompareInfoFiles() const {
    const auto loaded =
        state_ ? cluster::InventoryRecord::Load(*state_, env_.files, folder_) : state_.error();
    const std::optional<objects::Inventory> inventory = loaded ? *loaded : std::nullopt;
    if (!inventory) {
      return std::nullopt;
    }
    for (const std::string_view name : objects::kInfoFiles) {
      if (Status equal =
              inventory->CompareInfoFile(env_.files, folder_ + "/objects", std::string(name));
          !equal) {
        // An older store has the checksums of older files.
        return data_.has_lost_writes() ? std::nullopt : std::optional(std::move(equal));
      }
    }
    return Ok();
  }

  // Decides which objects without a reference may leave.
  void JudgeOthers(const objects::Shadow& shadow, const objects::ObjectStore& store, Image& image,
                   Report& report) const {
    const std::optional<Status> compared = CompareInfoFiles();
    const Status equal = compared.value_or(Ok());
    if (!equal) {
      report.warnings.push_back(equal.error().message());
    }
    image.knows_removals = shadow.knows_removals && equal;
    image.may_have_foreign_objects =
        store.has_inherited_objects() || !shadow.knows_origin || (named_.is_fork && !compared);
  }

  Status InstallLog(objects::ObjectStore& store, const std::string& shadow, Report& report) const {
    TolerantInstaller installer(store, shadow, env_, report);
    QUORATE_TRY(installer.Tolerate("a part of the log",
                                   txn::InstallLoggedObjects(*state_, data_.logs(), installer)));
    const Status end = txn::ReadStoredTail(*state_, data_.logs(), &installer).end;
    // The report has the damage that the first reading met.
    return end || (!tail_.end && end.error().code() != Code::kResourceExhausted) ? Ok() : end;
  }

  const NamedPartition& named_;
  const StoppedData::Replica replica_;
  const StoppedData& data_;
  const ExportEnv& env_;
  const std::string folder_;
  const Result<txn::Snapshot> state_;
  const txn::StoredTail tail_;
  const std::map<std::string, std::int64_t> purges_;
};

}  // namespace

bool IsDeleted(const NamedPartition& named, const StoppedData& data) {
  const auto replica = data.FindReplica(named.partition);
  return replica ? HasKey(data.ReadState(replica->storage_id), cluster::kRemovedKey)
                 : named.ends_in_tail;
}

Status ExportReplica(const NamedPartition& named,
                     const std::optional<StoppedData::Replica>& replica, Edition edition,
                     const StoppedData& data, const StoredNames& names, Destination& destination,
                     const ExportEnv& env) {
  std::optional<ReplicaExport> source;
  if (replica && !named.is_unfinished) {
    source.emplace(named, *replica, data, names, env);
  }
  if (!source || source->IsEmpty()) {
    Report report{
        .name = named.name, .outcome = Outcome::kLacking, .is_unfinished = named.is_unfinished};
    if (named.is_unfinished) {
      report.warnings.emplace_back(
          "it is a fork or copy that was unfinished, as far as this node knows");
    }
    if (destination.Wants(named.name, edition, [](const auto&, const auto&) { return true; })) {
      env.reporter.OnRepository(report);
    }
    return Ok();
  }
  source->AddPosition(edition);
  const auto includes = [&](const std::string& path, const Receipt& result) {
    return source->IsIn(path, result, edition);
  };
  if (!destination.Wants(named.name, edition, includes)) {
    return Ok();
  }
  return destination.Add({.name = named.name}, edition,
                         [&](const std::string& path, Image& image, Report& report) {
                           const std::string shadow = destination.NewScratchPath();
                           const Status written = source->Write(shadow, path, image, report);
                           const Status removed = env.files.RemoveAll(shadow);
                           return written ? removed : written;
                         });
}

}  // namespace quorate::exporter
