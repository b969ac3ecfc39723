#include "archive/restore/replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <sstream>

#include "env/wait.h"
#include "hooks/webhook_state.h"
#include "txn/actors.h"
#include "txn/blocking.h"
#include "txn/consumer.h"
#include "txn/lfs_records.h"

namespace quorate::archive {
namespace {

constexpr const char* kProgressKey = "restore/progress";  // In the new repository's partition.
constexpr std::string_view kLackingKeys = "restore/lacks/";
constexpr const char* kHead = "HEAD";
// Well within what may be in flight, and what the conflict window holds.
constexpr std::size_t kBatchMax = 2000;
constexpr std::size_t kBatchMovesMax = 50'000;
constexpr std::size_t kBatchBytesMax = 16 << 20;
constexpr std::size_t kUnstagedKeysMax = 1000;
// Well below txn's small_bytes_max. A larger transaction is encoded on another thread.
constexpr std::size_t kEncodedAtOnceBytesMax = 64 << 10;

// At least what a move takes in a log entry.
constexpr std::size_t kBytesPerMove = 180;

std::size_t EntryBytesOf(const txn::CommittedChange::Move& move) {
  return kBytesPerMove + move.name.size() + (move.before ? move.before->symref.size() : 0) +
         (move.after ? move.after->symref.size() : 0);
}

std::size_t EntryBytesOf(const txn::CommittedChange::ConfigMove& move) {
  constexpr std::size_t kBytesPerValue = 4;
  std::size_t bytes = kBytesPerMove + move.name.size();
  for (const std::vector<std::string>* values : {&move.before, &move.after}) {
    for (const std::string& value : *values) {
      bytes += kBytesPerValue + value.size();
    }
  }
  return bytes;
}

std::size_t EntryBytesOf(const txn::CommittedChange& change) {
  std::size_t bytes = 0;
  const auto add = [&bytes](const auto& move) { bytes += EntryBytesOf(move); };
  std::ranges::for_each(change.moves, add);
  std::ranges::for_each(change.configs, add);
  return bytes;
}

// With the actor and the time of `change`, and no id.
txn::CommittedChange EmptyPartOf(const txn::CommittedChange& change) {
  return {.lsn = change.lsn,
          .transaction_id = "",
          .actor = change.actor,
          .time_unix_micros = change.time_unix_micros,
          .moves = {},
          .configs = {}};
}

// Returns at least one part. The last one has the id.
std::vector<txn::CommittedChange> SplitChange(txn::CommittedChange change, std::size_t bytes_max) {
  if (EntryBytesOf(change) > bytes_max) {
    // Deletions come first, because refs/heads/a and refs/heads/a/b cannot both exist.
    std::stable_partition(change.moves.begin(), change.moves.end(),
                          [](const auto& move) { return !move.after; });
  }
  std::vector<txn::CommittedChange> parts = {EmptyPartOf(change)};
  std::size_t bytes = 0;
  const auto make_space = [&](std::size_t more) {
    if (bytes > 0 && bytes + more > bytes_max) {
      parts.push_back(EmptyPartOf(change));
      bytes = 0;
    }
    bytes += more;
  };
  for (txn::CommittedChange::Move& move : change.moves) {
    make_space(EntryBytesOf(move));
    parts.back().moves.push_back(std::move(move));
  }
  for (txn::CommittedChange::ConfigMove& move : change.configs) {
    make_space(EntryBytesOf(move));
    parts.back().configs.push_back(std::move(move));
  }
  parts.back().transaction_id = change.transaction_id;
  return parts;
}

}  // namespace

Status Replay::Load() {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository_.transactions()));
  const RepositoryId id = repository_.id();
  refs_.clear();
  config_.clear();
  keys_.clear();
  unstaged_.clear();
  batch_.clear();
  added_ = {};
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
  for (const std::string_view prefix :
       {txn::kLfsKeyPrefix, txn::kLfsCopyPrefix, kLostKeys, kLackingKeys}) {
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

std::vector<std::string> Replay::lacking() const {
  std::vector<std::string> names;
  for (auto key = keys_.lower_bound(std::string(kLackingKeys));
       key != keys_.end() && key->first.starts_with(kLackingKeys); ++key) {
    names.push_back(key->first.substr(kLackingKeys.size()));
  }
  return names;
}

// As keys, so that a restore which is continued still reports them.
Status Replay::NoteLacking(const Segment& segment, const txn::CommittedChange& change) {
  for (const txn::CommittedChange::Move& move : change.moves) {
    QUORATE_TRY(SetKey(change, std::string(kLackingKeys) + move.name,
                       segment.Has(move.after) ? std::nullopt : std::optional<std::string>("1")));
  }
  return Ok();
}

// The old values are those of the new repository. The archived ones differ where a value was left out.
txn::CommittedChange Replay::ChangeToApply(const Segment& segment, bool is_base,
                                           const txn::CommittedChange& change) {
  std::map<std::string, std::optional<txn::RefValue>> gone_refs;
  std::map<std::string, std::vector<std::string>> gone_config;
  if (is_base) {
    gone_refs = {refs_.begin(), refs_.end()};
    gone_config = config_;
  }
  txn::CommittedChange applied = EmptyPartOf(change);
  // Release 0.4.0 gave a base the actor of its last change. A mirror would take all values of such a base for its own.
  if (is_base && change.actor.starts_with("mirror/")) {
    applied.actor = fmt::format("{}/{}", txn::kActorOfBases, change.actor);
  }
  applied.transaction_id = change.transaction_id;
  applied.configs = change.configs;
  for (const txn::CommittedChange::Move& move : change.moves) {
    gone_refs.erase(move.name);
    const auto found = refs_.find(move.name);
    const std::optional<txn::RefValue> before =
        found == refs_.end() ? std::nullopt : std::optional(found->second);
    if (segment.Has(move.after) && before != move.after) {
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
                   std::unique_ptr<objects::QuarantinedPack>& pack) {
  QUORATE_TRY(AddReadersBefore(change.lsn));
  QUORATE_TRY(NoteLacking(segment, change));
  std::vector<txn::CommittedChange> parts =
      SplitChange(ChangeToApply(segment, name.is_base(), change), options_.part_bytes_max);
  for (std::size_t i = 0; i + 1 < parts.size(); ++i) {
    QUORATE_TRY(AddPart(std::exchange(parts[i], {}), {}, pack, added_));
    QUORATE_TRY(Flush());
  }
  const auto found = segment.push_options.find(change.lsn);
  return AddPart(parts.back(),
                 found == segment.push_options.end() ? std::vector<std::string>() : found->second,
                 pack,
                 {.changes = added_.changes + 1,
                  .last = change.lsn,
                  .unix_micros = change.time_unix_micros,
                  .timeline = name.timeline});
}

Status Replay::AddPart(const txn::CommittedChange& part,
                       const std::vector<std::string>& push_options,
                       std::unique_ptr<objects::QuarantinedPack>& pack, Progress progress) {
  // A transaction drops its packs and files if none of its references turns out to change.
  QUORATE_TRY(part.moves.empty() || unstaged_.empty() ? Ok() : QueueKeys(part));
  txn::Transaction transaction = QUORATE_TRY(Stage(part, push_options));
  // Its snapshot has references below a new name, which the batch deletes.
  if (transaction.has_counted_names() && !batch_.empty()) {
    QUORATE_TRY(Flush());
    transaction = QUORATE_TRY(Stage(part, push_options));
  }
  QUORATE_TRY(StageKeys(transaction));
  if (pack != nullptr && pack->record().objects > 0) {
    QUORATE_TRY(StagePack(transaction, std::move(pack)));
  }
  std::size_t bytes = EntryBytesOf(part);
  for (const std::string& option : push_options) {
    bytes += option.size();
  }
  NoteEncodedBytes(bytes);
  for (const txn::CommittedChange::Move& move : part.moves) {
    if (move.after) {
      refs_[move.name] = *move.after;
    } else {
      refs_.erase(move.name);
    }
  }
  for (const txn::CommittedChange::ConfigMove& move : part.configs) {
    config_[move.name] = move.after;
  }
  batch_moves_ += part.moves.size() + part.configs.size();
  batch_bytes_ += bytes;
  return Queue(std::move(transaction), progress);
}

// A server accepts an id again once it has forgotten it. The new log has fewer entries in between, so the repeat gets
// a new id.
Result<txn::Transaction> Replay::BeginAs(const txn::CommittedChange& change,
                                         std::vector<std::string> push_options) {
  txn::TransactionOptions options;
  options.actor = change.actor;
  options.id = batch_ids_.contains(change.transaction_id) ? "" : change.transaction_id;
  options.push_options = std::move(push_options);
  options.time_unix_micros = change.time_unix_micros;
  Result<txn::Transaction> begun = repository_.transactions().Begin(options);
  if (begun || begun.error().code() != Code::kAlreadyExists) {
    return begun;
  }
  options.id.clear();
  return repository_.transactions().Begin(std::move(options));
}

// Each value is expected explicitly, because the snapshot is older than the changes before it in the batch.
Result<txn::Transaction> Replay::Stage(const txn::CommittedChange& change,
                                       std::vector<std::string> push_options) {
  txn::Transaction transaction = QUORATE_TRY(BeginAs(change, std::move(push_options)));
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
                      std::unique_ptr<objects::QuarantinedPack> file) {
  const auto found = keys_.find(key);
  std::optional<std::string> before =
      found == keys_.end() ? std::nullopt : std::optional(found->second);
  if (before == value) {
    return Ok();
  }
  QUORATE_TRY(AddReadersBefore(change.lsn));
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

// Later commits would overtake one that waits for the copies of a large pack or file, and then conflict.
Status Replay::StagePack(txn::Transaction& transaction,
                         std::unique_ptr<objects::QuarantinedPack> pack) {
  ends_batch_ = ends_batch_ || pack->record().inline_bytes.empty();
  return transaction.StagePack(repository_.id(), std::move(pack));
}

// They would also overtake one that is still being encoded.
void Replay::NoteEncodedBytes(std::size_t bytes) {
  ends_batch_ = ends_batch_ || bytes > kEncodedAtOnceBytesMax;
}

Status Replay::StageKeys(txn::Transaction& transaction) {
  batch_moves_ += unstaged_.size();
  std::size_t bytes = 0;
  for (KeyMove& one : std::exchange(unstaged_, {})) {
    bytes += kBytesPerMove + (one.move.after ? one.move.after->size() : 0);
    // The bytes of a file that comes back must arrive after its removal.
    ends_batch_ = ends_batch_ || (!one.move.after && one.move.key.starts_with(txn::kLfsFilePrefix));
    QUORATE_TRY(one.file == nullptr ? Ok() : StagePack(transaction, std::move(one.file)));
    QUORATE_TRY(transaction.StageKey(
        std::move(one.move.key),
        std::optional<std::optional<std::string>>(std::in_place, one.move.before),
        std::move(one.move.after)));
  }
  NoteEncodedBytes(bytes);
  return Ok();
}

// The change itself follows, so a restore that is interrupted repeats it and finds these keys.
Status Replay::QueueKeys(const txn::CommittedChange& change) {
  txn::Transaction transaction = QUORATE_TRY(BeginAs(EmptyPartOf(change), {}));
  QUORATE_TRY(StageKeys(transaction));
  return Queue(std::move(transaction), added_);
}

Status Replay::AddPack(std::unique_ptr<objects::QuarantinedPack> pack) {
  if (pack->record().objects == 0) {
    return Ok();
  }
  txn::Transaction transaction = QUORATE_TRY(BeginOwn());
  QUORATE_TRY(StagePack(transaction, std::move(pack)));
  return Queue(std::move(transaction), added_);
}

Status Replay::AddReadersBefore(Lsn lsn) {
  QUORATE_TRY(AddHooksBefore(lsn));
  return AddConsumersBefore(lsn);
}

// A hook for which no restored change waits needs no position.
Status Replay::AddHooksBefore(Lsn lsn) {
  const auto is_due = [lsn](const auto& hook) { return hook.second < lsn; };
  if (std::ranges::none_of(options_.hooks, is_due)) {
    return Ok();
  }
  QUORATE_TRY(Flush());  // The earlier changes get their entries.
  txn::Transaction transaction = QUORATE_TRY(BeginOwn());
  const txn::Snapshot snapshot = transaction.snapshot();
  for (const auto& hook : options_.hooks) {
    // An interrupted restore may have passed the hook already.
    if (is_due(hook) && !QUORATE_TRY(hooks::FindRestoredPosition(snapshot, hook.first))) {
      QUORATE_TRY(hooks::StageRestoredPosition(transaction, hook.first, snapshot.lsn()));
    }
  }
  QUORATE_TRY(Queue(std::move(transaction), added_));
  QUORATE_TRY(Flush());
  std::erase_if(options_.hooks, is_due);
  return Ok();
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
  batch_ids_.insert(transaction.id().bytes);
  batch_.push_back({.transaction = std::move(transaction), .progress = progress});
  // Commits that go to another node may overtake each other.
  const bool is_full = batch_.size() >= kBatchMax || batch_moves_ >= kBatchMovesMax ||
                       batch_bytes_ >= kBatchBytesMax || ends_batch_ ||
                       !repository_.transactions().status().leading;
  return is_full ? Flush() : Ok();
}

Status Replay::Flush() {
  std::vector<Staged> batch = std::exchange(batch_, {});
  batch_ids_.clear();
  batch_moves_ = batch_bytes_ = 0;
  ends_batch_ = false;
  std::vector<env::Future<Result<txn::CommitOutcome>>> answers(batch.size());
  for (std::size_t i = 0; i < batch.size(); ++i) {
    repository_.transactions().Commit(std::move(batch[i].transaction), answers[i].NewCallback());
  }
  Status first_failure;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const Result<txn::CommitOutcome> outcome = answers[i].get();
    const Status answer = outcome ? Ok() : Status(outcome.error());
    first_failure = first_failure ? answer : first_failure;
    committed_ = first_failure ? batch[i].progress : committed_;
  }
  QUORATE_TRY(first_failure);
  QUORATE_TRY(
      txn::AwaitSnapshot(repository_.transactions()));  // The next pack may build on these objects.
  return Ok();
}

}  // namespace quorate::archive
