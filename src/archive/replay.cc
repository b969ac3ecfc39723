#include "archive/replay.h"

#include <fmt/format.h>

#include <future>
#include <limits>
#include <sstream>

#include "txn/blocking.h"
#include "txn/consumer.h"
#include "txn/lfs_records.h"

namespace quorate::archive {
namespace {

constexpr const char* kProgressKey = "restore/progress";  // In the new repository's partition.
constexpr const char* kHead = "HEAD";
// Well within what may be in flight, and what the conflict window holds.
constexpr std::size_t kBatchMax = 2000;
constexpr std::size_t kBatchMovesMax = 50'000;
constexpr std::size_t kBatchBytesMax = 16 << 20;
constexpr std::size_t kUnstagedKeysMax = 1000;

}  // namespace

Status Replay::Load() {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository_.transactions()));
  const RepositoryId id = repository_.id();
  stored_ = QUORATE_TRY(snapshot.FindKey(kProgressKey));
  std::istringstream(stored_.value_or("")) >> added_.changes >> added_.last.value >>
      added_.unix_micros >> added_.timeline;
  committed_ = added_;
  if (const std::optional<txn::RepositoryInfo> info = QUORATE_TRY(snapshot.FindRepository(id))) {
    refs_[kHead] = info->head;
  }
  QUORATE_TRY(snapshot.ForEachRef(id, "", [this](const txn::Ref& ref) {
    refs_[ref.name] = ref.value;
    return true;
  }));
  for (const txn::Consumer& consumer : QUORATE_TRY(txn::ListConsumers(snapshot, id))) {
    options_.consumers.erase(consumer.name);
  }
  for (const std::string_view prefix : {txn::kLfsKeyPrefix, kLostKeys}) {
    QUORATE_TRY(snapshot.ForEachKey(prefix, [this](std::string_view key, std::string_view value) {
      keys_.emplace(key, value);
      return true;
    }));
  }
  return snapshot.ForEachConfig(id, "", [this](const git::ConfigEntry& entry) {
    config_[entry.name] = entry.values;
    return true;
  });
}

// The old values are those of the new repository. The archived ones differ where a value was left out.
txn::CommittedChange Replay::ChangeToApply(const Segment& segment, bool is_base,
                                           const txn::CommittedChange& change) {
  std::map<std::string, std::optional<txn::RefValue>> gone_refs;
  std::map<std::string, std::vector<std::string>> gone_config;
  if (is_base) {
    gone_refs = {refs_.begin(), refs_.end()};
    gone_config = config_;
    lacking_.clear();
  }
  txn::CommittedChange applied = change;
  applied.moves.clear();
  for (const txn::CommittedChange::Move& move : change.moves) {
    gone_refs.erase(move.name);
    const auto found = refs_.find(move.name);
    const std::optional<txn::RefValue> before =
        found == refs_.end() ? std::nullopt : std::optional(found->second);
    if (!segment.Has(move.after)) {
      lacking_.insert(move.name);
      continue;
    }
    lacking_.erase(move.name);
    if (before != move.after) {
      applied.moves.push_back({.name = move.name, .before = before, .after = move.after});
    }
  }
  gone_refs.erase(kHead);
  for (const auto& [name, before] : gone_refs) {
    applied.moves.push_back({.name = name, .before = before, .after = std::nullopt});
  }
  for (txn::CommittedChange::ConfigMove& move : applied.configs) {
    gone_config.erase(move.name);
    move.before = config_[move.name];
  }
  for (const auto& [name, before] : gone_config) {
    applied.configs.push_back({.name = name, .before = before, .after = {}});
  }
  return applied;
}

Status Replay::Add(const Segment& segment, const SegmentName& name,
                   const txn::CommittedChange& change,
                   std::unique_ptr<git::QuarantinedPack>& pack) {
  QUORATE_TRY(AddConsumersBefore(change.lsn));
  const txn::CommittedChange applied = ChangeToApply(segment, name.is_base(), change);
  // A transaction drops its packs and files if none of its references turns out to change.
  QUORATE_TRY(applied.moves.empty() || unstaged_.empty() ? Ok() : QueueKeys(change));
  const auto found = segment.push_options.find(change.lsn);
  const std::vector<std::string> options =
      found == segment.push_options.end() ? std::vector<std::string>() : found->second;
  txn::Transaction transaction = QUORATE_TRY(Stage(applied, options));
  // Its snapshot has references below a new name, which the batch deletes.
  if (transaction.has_counted_names() && !batch_.empty()) {
    QUORATE_TRY(Flush());
    transaction = QUORATE_TRY(Stage(applied, options));
  }
  QUORATE_TRY(StageKeys(transaction));
  if (pack != nullptr && pack->record().objects > 0) {
    QUORATE_TRY(transaction.StagePack(repository_.id(), std::move(pack)));
  }
  for (const txn::CommittedChange::Move& move : applied.moves) {
    if (move.after) {
      refs_[move.name] = *move.after;
    } else {
      refs_.erase(move.name);
    }
  }
  for (const txn::CommittedChange::ConfigMove& move : applied.configs) {
    config_[move.name] = move.after;
  }
  batch_moves_ += applied.moves.size() + applied.configs.size();
  return Queue(std::move(transaction), {.changes = added_.changes + 1,
                                        .last = change.lsn,
                                        .unix_micros = change.time_unix_micros,
                                        .timeline = name.timeline});
}

// Each value is expected explicitly, because the snapshot is older than the changes before it in the batch.
Result<txn::Transaction> Replay::Stage(const txn::CommittedChange& change,
                                       std::vector<std::string> push_options) {
  txn::TransactionOptions options;
  options.actor = change.actor;
  options.id = change.transaction_id;
  options.push_options = std::move(push_options);
  options.time_unix_micros = options_.keeps_times ? change.time_unix_micros : 0;
  txn::Transaction transaction = QUORATE_TRY(repository_.transactions().Begin(std::move(options)));
  const RepositoryId id = repository_.id();
  for (const txn::CommittedChange::Move& move : change.moves) {
    if (move.name == kHead) {
      QUORATE_TRY(transaction.StageHead(id, move.after.value_or(txn::RefValue()), move.before));
    } else {
      QUORATE_TRY(
          transaction.StageRef({.repository = id,
                                .name = move.name,
                                .expected = txn::RefUpdate::Expectation{.value = move.before},
                                .value = move.after}));
    }
  }
  for (const txn::CommittedChange::ConfigMove& move : change.configs) {
    QUORATE_TRY(transaction.StageConfig(id, move.name, move.before, move.after));
  }
  return transaction;
}

Result<txn::Transaction> Replay::BeginOwn() {
  txn::TransactionOptions options;
  options.actor = "quorate";
  return repository_.transactions().Begin(std::move(options));
}

Status Replay::SetKey(const txn::CommittedChange& change, const std::string& key,
                      std::optional<std::string> value,
                      std::unique_ptr<git::QuarantinedPack> file) {
  const auto found = keys_.find(key);
  std::optional<std::string> before =
      found == keys_.end() ? std::nullopt : std::optional(found->second);
  if (before == value) {
    return Ok();
  }
  QUORATE_TRY(AddConsumersBefore(change.lsn));
  if (unstaged_.size() >= kUnstagedKeysMax ||
      (!unstaged_.empty() && batch_bytes_ >= kBatchBytesMax)) {
    QUORATE_TRY(QueueKeys(change));
  }
  if (value) {
    keys_[key] = *value;
  } else {
    keys_.erase(key);
  }
  batch_bytes_ += file == nullptr ? 0 : file->record().size;
  unstaged_.push_back({.move = {.key = key, .before = std::move(before), .after = std::move(value)},
                       .file = std::move(file)});
  return Ok();
}

Status Replay::StageKeys(txn::Transaction& transaction) {
  batch_moves_ += unstaged_.size();
  for (KeyMove& one : std::exchange(unstaged_, {})) {
    // Later commits would overtake one that waits for the copies of a large file. And the bytes of a file that comes back
    // must arrive after its removal.
    ends_batch_ = ends_batch_ || (one.file != nullptr && one.file->record().inline_bytes.empty()) ||
                  (!one.move.after && one.move.key.starts_with(txn::kLfsFilePrefix));
    QUORATE_TRY(one.file == nullptr ? Ok()
                                    : transaction.StagePack(repository_.id(), std::move(one.file)));
    QUORATE_TRY(transaction.StageKey(
        std::move(one.move.key),
        std::optional<std::optional<std::string>>(std::in_place, one.move.before),
        std::move(one.move.after)));
  }
  return Ok();
}

// The change itself follows, so a restore that is interrupted repeats it and finds these keys.
Status Replay::QueueKeys(const txn::CommittedChange& change) {
  txn::Transaction transaction = QUORATE_TRY(Stage({.lsn = change.lsn,
                                                    .transaction_id = "",
                                                    .actor = change.actor,
                                                    .time_unix_micros = change.time_unix_micros,
                                                    .moves = {},
                                                    .configs = {}},
                                                   {}));
  QUORATE_TRY(StageKeys(transaction));
  return Queue(std::move(transaction), added_);
}

Status Replay::AddPack(std::unique_ptr<git::QuarantinedPack> pack) {
  if (pack->record().objects == 0) {
    return Ok();
  }
  txn::Transaction transaction = QUORATE_TRY(BeginOwn());
  QUORATE_TRY(transaction.StagePack(repository_.id(), std::move(pack)));
  return Queue(std::move(transaction), added_);
}

// A new consumer reads what is committed after it.
Status Replay::AddConsumersBefore(Lsn lsn) {
  for (auto consumer = options_.consumers.begin(); consumer != options_.consumers.end();) {
    if (consumer->second >= lsn) {
      ++consumer;
      continue;
    }
    txn::Transaction transaction = QUORATE_TRY(BeginOwn());
    QUORATE_TRY(transaction.StageConsumerCreate(repository_.id(), consumer->first));
    QUORATE_TRY(Queue(std::move(transaction), added_));
    consumer = options_.consumers.erase(consumer);
  }
  return Ok();
}

Status Replay::AddLastConsumers() {
  return AddConsumersBefore(Lsn{std::numeric_limits<std::uint64_t>::max()});
}

Status Replay::Queue(txn::Transaction transaction, const Progress& progress) {
  const std::string value = fmt::format("{} {} {} {}", progress.changes, progress.last.value,
                                        progress.unix_micros, progress.timeline);
  QUORATE_TRY(transaction.StageKey(
      kProgressKey, std::optional<std::optional<std::string>>(std::in_place, stored_), value));
  stored_ = value;
  added_ = progress;
  batch_.push_back({.transaction = std::move(transaction), .progress = progress});
  // Commits that go to another node may overtake each other.
  const bool is_full = batch_.size() >= kBatchMax || batch_moves_ >= kBatchMovesMax ||
                       batch_bytes_ >= kBatchBytesMax || ends_batch_ ||
                       !repository_.transactions().status().leading;
  return is_full ? Flush() : Ok();
}

Status Replay::Flush() {
  std::vector<Staged> batch = std::exchange(batch_, {});
  batch_moves_ = batch_bytes_ = 0;
  ends_batch_ = false;
  std::vector<std::future<Status>> answers;
  for (Staged& staged : batch) {
    std::promise<Status> promise;
    answers.push_back(promise.get_future());
    repository_.transactions().Commit(
        std::move(staged.transaction),
        [promise = std::move(promise)](const Result<txn::CommitOutcome>& outcome) mutable {
          promise.set_value(outcome ? Ok() : Status(outcome.error()));
        });
  }
  Status first_failure;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const Status answer = answers[i].get();
    first_failure = first_failure ? answer : first_failure;
    committed_ = first_failure ? batch[i].progress : committed_;
  }
  QUORATE_TRY(first_failure);
  QUORATE_TRY(
      txn::AwaitSnapshot(repository_.transactions()));  // The next pack may build on these objects.
  return Ok();
}

}  // namespace quorate::archive
