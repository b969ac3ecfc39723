#include "txn/internal/apply/applier.h"

#include <fmt/format.h>

#include <set>
#include <string>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "txn/internal/apply/config_history.h"
#include "txn/internal/formats/entry_codec.h"
#include "txn/internal/formats/state_batch.h"
#include "txn/internal/formats/state_codec.h"
#include "txn/internal/formats/state_keys.h"
#include "txn/lfs_records.h"
#include "txn/stamped_key.h"

namespace quorate::txn::internal {
namespace {

constexpr std::size_t kBatchBytesMax = 8 << 20;

class MismatchDetail final : public ErrorDetail {};

Error Mismatch(Lsn lsn, std::string_view what) {
  return Error(Code::kCorruption,
               fmt::format("entry {} does not fit the state: {}", lsn.value, what))
      .WithDetail(std::make_shared<MismatchDetail>());
}

// Raft takes entries with the same term and LSN for equal. They are not if a node has forgotten a vote.
Status FollowLink(const HistoryLink& link, Lsn lsn, StateBatch& state) {
  if (link.after == 0) {
    return Ok();
  }
  std::string key = HistoryHashKey(state.storage_id());
  if (QUORATE_TRY(DecodeHistoryHash(QUORATE_TRY(state.Get(key)))) != link.before) {
    return Mismatch(lsn, "it continues another history");
  }
  state.Set(std::move(key), EncodeHistoryHash(link.after));
  return Ok();
}

// Each new leader repeats the epoch, and only its first entry counts.
Status NoteEpoch(std::uint64_t epoch, Lsn lsn, StateBatch& state) {
  if (epoch == 0) {
    return Ok();
  }
  std::string key = EpochKey(state.storage_id(), epoch);
  if (!QUORATE_TRY(state.Get(key))) {
    state.Set(std::move(key), EncodeLsn(lsn));
  }
  return Ok();
}

// Puts one entry's changes into a batch, after checking that they fit.
class ChangeApplier {
 public:
  ChangeApplier(const LogRecord& record, Lsn lsn, StateBatch& state, const UnsafeOptions& testing)
      : record_(record), lsn_(lsn), state_(state), testing_(testing) {}

  Status operator()(const RefChange& change) {
    RepositoryInfo info = QUORATE_TRY(FindRepository(change.repository));
    std::string key = RefKey(state_.storage_id(), change.repository, change.name);
    const auto bytes = QUORATE_TRY(state_.Get(key));
    std::optional<RefValue> before;
    if (bytes) {
      before = QUORATE_TRY(DecodeRefValue(*bytes));
    }
    if (before != change.before) {
      return Mismatch(lsn_, Printable(change.name));
    }
    state_.Set(std::move(key),
               change.after ? std::optional(EncodeRefValue(*change.after)) : std::nullopt);
    Touch(std::move(info));
    AddEvent(change.repository, change.name, change.before, change.after);
    return Ok();
  }

  Status operator()(const HeadChange& change) {
    RepositoryInfo info = QUORATE_TRY(FindRepository(change.repository));
    if (info.head != change.before) {
      return Mismatch(lsn_, "HEAD");
    }
    info.head = change.after;
    Touch(std::move(info));
    AddEvent(change.repository, "HEAD", change.before, change.after);
    return Ok();
  }

  // The objects are already installed. Check only that their repository exists.
  Status operator()(const PackAdd& change) {
    QUORATE_TRY(FindRepository(change.repository));
    return Ok();
  }

  Status operator()(const RepositoryCreate& change) {
    const auto existing = QUORATE_TRY(state_.GetRepository(change.repository));
    if (existing) {
      return Mismatch(lsn_, fmt::format("repository {} exists", change.repository.value));
    }
    RepositoryInfo info;
    info.id = change.repository;
    info.format = change.format;
    info.created = lsn_;
    info.head.symref = change.default_branch;
    Touch(std::move(info));
    return Ok();
  }

  Status operator()(const RepositoryDelete& change) {
    QUORATE_TRY(FindRepository(change.repository));
    state_.SetRepository(change.repository, std::nullopt);
    state_.DeletePrefix(RefKey(state_.storage_id(), change.repository, ""));
    state_.DeletePrefix(ConfigKey(state_.storage_id(), change.repository, ""));
    state_.DeletePrefix(HistoryPrefix(state_.storage_id(), History::kRefs, change.repository));
    state_.DeletePrefix(HistoryPrefix(state_.storage_id(), History::kConfig, change.repository));
    state_.DeletePrefix(PushOptionsPrefix(state_.storage_id(), change.repository));
    with_options_.erase(change.repository);
    state_.DeletePrefix(ConsumerKey(state_.storage_id(), change.repository, ""));
    return Ok();
  }

  Status operator()(const KeyChange& change) {
    std::string key = UserKey(state_.storage_id(), StoredKeyOf(change.key, lsn_));
    const auto bytes = QUORATE_TRY(state_.Get(key));
    std::optional<std::string> before;
    if (bytes) {
      before = QUORATE_TRY(DecodeKeyValue(*bytes));
    }
    if (before != change.before) {
      return Mismatch(lsn_, "key " + Printable(change.key));
    }
    state_.Set(std::move(key),
               change.after ? std::optional(EncodeKeyValue(*change.after)) : std::nullopt);
    if (change.key.starts_with(kLfsKeyPrefix)) {
      AddLfsEvent(change);
    }
    return Ok();
  }

  Status operator()(const ConfigChange& change) {
    RepositoryInfo info = QUORATE_TRY(FindRepository(change.repository));
    std::string key = ConfigKey(state_.storage_id(), change.repository, change.name);
    const auto bytes = QUORATE_TRY(state_.Get(key));
    std::vector<std::string> before;
    if (bytes) {
      before = QUORATE_TRY(DecodeConfig(*bytes));
    }
    if (before != change.before) {
      return Mismatch(lsn_, "config " + Printable(change.name));
    }
    state_.Set(std::move(key),
               change.after.empty() ? std::nullopt : std::optional(EncodeConfig(change.after)));
    Touch(std::move(info));
    if (!QUORATE_INJECTED(testing_, forget_config_events)) {
      state_.Set(HistoryKey(state_.storage_id(), History::kConfig, change.repository, lsn_,
                            config_events_++),
                 EncodeConfigEvent(EventOf(record_, lsn_, change)));
    }
    return Ok();
  }

  // The objects are there already.
  Status operator()(const ObjectOrigin& change) {
    QUORATE_TRY(FindRepository(change.repository));
    return Ok();
  }

  // The objects are dropped already.
  Status operator()(const ObjectDrop& change) {
    QUORATE_TRY(FindRepository(change.repository));
    return Ok();
  }

  Status operator()(const ConsumerChange& change) {
    QUORATE_TRY(FindRepository(change.repository));
    std::string key = ConsumerKey(state_.storage_id(), change.repository, change.name);
    const auto bytes = QUORATE_TRY(state_.Get(key));
    std::optional<Consumer> before;
    if (bytes) {
      before = QUORATE_TRY(DecodeConsumer(change.repository, change.name, *bytes));
    }
    if (before != change.before) {
      return Mismatch(lsn_, "consumer " + Printable(change.name));
    }
    state_.Set(std::move(key), change.after
                                   ? std::optional(EncodeConsumer(AtEntry(*change.after, lsn_)))
                                   : std::nullopt);
    return Ok();
  }

 private:
  Result<RepositoryInfo> FindRepository(RepositoryId id) {
    std::optional<RepositoryInfo> info = QUORATE_TRY(state_.GetRepository(id));
    if (!info) {
      return Mismatch(lsn_, fmt::format("there is no repository {}", id.value));
    }
    return *std::move(info);
  }

  void Touch(RepositoryInfo info) {
    info.ref_version = lsn_;
    const RepositoryId id = info.id;
    state_.SetRepository(id, std::move(info));
  }

  void AddEvent(RepositoryId repository, std::string name, std::optional<RefValue> before,
                std::optional<RefValue> after) {
    const RefEvent event{.lsn = lsn_,
                         .transaction_id = record_.transaction_id,
                         .actor = record_.actor,
                         .time_unix_micros = record_.time_unix_micros,
                         .name = std::move(name),
                         .before = std::move(before),
                         .after = std::move(after)};
    state_.Set(
        HistoryKey(state_.storage_id(), History::kRefs, repository, lsn_, ref_events_++),
        record_.options_once ? EncodeEvent(event, {}) : EncodeEvent(event, record_.push_options));
    if (record_.options_once && with_options_.insert(repository).second) {
      state_.Set(PushOptionsKey(state_.storage_id(), repository, lsn_),
                 EncodePushOptions(record_.push_options));
    }
  }

  void AddLfsEvent(const KeyChange& change) {
    const StorageId storage_id = state_.storage_id();
    state_.Set(HistoryKey(storage_id, History::kLfs, kWholePartition, lsn_, lfs_events_++),
               EncodeLfsEvent({.lsn = lsn_,
                               .transaction_id = record_.transaction_id,
                               .actor = record_.actor,
                               .time_unix_micros = record_.time_unix_micros,
                               .name = change.key,
                               .before = change.before,
                               .after = change.after}));
    state_.Set(LfsVersionKey(storage_id), EncodeLsn(lsn_));
    if (change.after && change.key.starts_with(kLfsFilePrefix)) {
      state_.Set(LfsUseKey(storage_id), EncodeLsn(lsn_));
    }
  }

  const LogRecord& record_;
  const Lsn lsn_;
  StateBatch& state_;
  const UnsafeOptions& testing_;
  std::uint32_t ref_events_ = 0;
  std::uint32_t config_events_ = 0;
  std::uint32_t lfs_events_ = 0;
  std::set<RepositoryId> with_options_;  // Their history has the push options of this entry.
};

}  // namespace

Status StageChanges(const LogRecord& record, Lsn lsn, StateBatch& state,
                    const UnsafeOptions& testing, const OnStaged& on_staged) {
  QUORATE_TRY(FollowLink(record.link, lsn, state));
  QUORATE_TRY(NoteEpoch(record.epoch, lsn, state));
  ChangeApplier apply(record, lsn, state, testing);
  for (const Change& change : record.changes) {
    QUORATE_TRY(std::visit(apply, change));
    if (on_staged) {
      on_staged();
    }
  }
  return Ok();
}

bool IsMismatch(const Error& error) {
  return dynamic_cast<const MismatchDetail*>(error.detail()) != nullptr;
}

void Applier::Apply(std::vector<ApplyItem> items, ApplyDone done, const OnStaged& on_staged) {
  QUORATE_FAULT(fmt::format("txn.before_apply:{}", PartitionOf(storage_id_).value));
  Status staged = Stage(items, on_staged);
  const std::optional<Position> position = state_.position();
  if (!position) {
    std::move(done)(std::move(staged), std::move(items));
    return;
  }
  applied_->BeginWrite();
  states_.Write(state_.Take(), [this, position = *position, staged = std::move(staged),
                                items = std::move(items),
                                done = std::move(done)](const Status& status) mutable {
    Status written = Written(position, status);
    if (QUORATE_INJECTED(testing_, install_after_apply) && written) {
      written = InstallLate(items);
    }
    std::move(done)(written ? std::move(staged) : std::move(written), std::move(items));
  });
}

// Those before one that fails are good, and stay in `state_`.
Status Applier::Stage(std::vector<ApplyItem>& items, const OnStaged& on_staged) {
  const Lsn written = applied_->written().lsn;
  for (ApplyItem& item : items) {
    if (item.entry.lsn <= written) {
      continue;  // A second attempt.
    }
    if (Status staged = StageEntry(item, on_staged); !staged) {
      state_.DropEntry();
      return staged;
    }
    state_.EndEntry(item.entry.position());
    if (state_.must_flush() || state_.bytes() > kBatchBytesMax) {
      QUORATE_TRY(Flush());
    }
  }
  return Ok();
}

Status Applier::StageEntry(ApplyItem& item, const OnStaged& on_staged) {
  const Lsn lsn = item.entry.lsn;
  QUORATE_CHECK(lsn == state_.position().value_or(applied_->written()).lsn.Next());
  if (OldestGeneration(lsn) > OldestGeneration(Lsn{lsn.value - 1})) {
    state_.DeletePrefix(TransactionKey(storage_id_, OldestGeneration(lsn) - 1, ""));
  }
  if (lsn == kBootstrapPosition.lsn.Next()) {
    state_.Set(ConfigHistoryBeginKey(storage_id_), EncodeLsn(lsn));
  }
  if (item.entry.type != consensus::EntryType::kNormal || item.entry.data.empty()) {
    return Ok();
  }
  if (!item.record) {
    item.record = QUORATE_TRY(DecodeRecord(item.entry.data));
  }
  QUORATE_TRY(StageChanges(*item.record, lsn, state_, testing_, on_staged));
  std::vector<KeyUpdate> updates;
  for (const Change& change : item.record->changes) {
    if (const auto* key = std::get_if<KeyChange>(&change); key != nullptr && on_keys_) {
      updates.push_back(
          {.key = StoredKeyOf(key->key, lsn), .value = key->after, .before = key->before});
    }
  }
  if (!updates.empty()) {
    on_keys_(lsn, updates);
  }
  if (!QUORATE_INJECTED(testing_, install_after_apply)) {
    QUORATE_TRY(InstallPacks(item));
  }
  state_.Set(TransactionKey(storage_id_, GenerationOf(lsn), item.record->transaction_id),
             EncodeTransaction({.lsn = lsn,
                                .time_unix_micros = item.record->time_unix_micros,
                                .actor = item.record->actor}));
  return Ok();
}

Status Applier::InstallPacks(ApplyItem& item) {
  std::size_t next = 0;
  for (const Change& change : item.record->changes) {
    if (const auto* drop = std::get_if<ObjectDrop>(&change); drop != nullptr && packs_ != nullptr) {
      QUORATE_TRY(packs_->Drop(item.entry.lsn, drop->names));
    }
    if (const auto* origin = std::get_if<ObjectOrigin>(&change);
        origin != nullptr && packs_ != nullptr) {
      QUORATE_TRY(packs_->CheckOrigin(origin->partition, origin->lsn));
    }
    if (const auto* key = std::get_if<KeyChange>(&change); key != nullptr && packs_ != nullptr) {
      if (const auto file = IdOfLfsFileKey(key->key); file && !key->after) {
        packs_->DropLfsFile(item.entry.lsn, *file);
      }
      if (const auto file = IdOfLfsCopyKey(key->key); file && key->after) {
        packs_->DropLfsFile(item.entry.lsn, *file);
      }
    }
    const auto* add = std::get_if<PackAdd>(&change);
    if (add == nullptr) {
      continue;
    }
    if (packs_ == nullptr) {
      return Mismatch(item.entry.lsn, "a pack in a partition without objects");
    }
    std::unique_ptr<objects::QuarantinedPack> local;
    if (next < item.locals.size()) {
      local = std::move(item.locals[next++]);
    }
    Status installed = packs_->Install(item.entry.lsn, add->pack, std::move(local));
    if (!installed) {
      return std::move(installed).error().Wrap(
          fmt::format("install a pack of entry {}", item.entry.lsn.value));
    }
    QUORATE_FAULT("txn.after_install");
  }
  return Ok();
}

// Writes directly, not with other partitions, because the next step reads the result.
Status Applier::Flush() {
  const std::optional<Position> position = state_.position();
  QUORATE_CHECK(position);
  applied_->BeginWrite();
  return Written(*position, store_.Write(state_.Take(), {.sync = false}));
}

Status Applier::Written(Position position, const Status& written) {
  if (!written) {
    // Whatever it was, the store takes no further write: a second attempt has no sense.
    return Error(Code::kInternal, fmt::format("apply up to entry {}: {}", position.lsn.value,
                                              written.error().message()));
  }
  applied_->EndWrite(position, state_.repository());
  QUORATE_FAULT("txn.after_apply");
  return Ok();
}

}  // namespace quorate::txn::internal
