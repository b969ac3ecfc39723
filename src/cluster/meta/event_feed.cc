#include "cluster/meta/event_feed.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/catch_exceptions.h"
#include "base/fault_point.h"
#include "txn/run_transaction.h"
#include "txn/stamped_key.h"

namespace quorate::cluster {
namespace {

constexpr std::string_view kEraKey = "events/era";
constexpr std::string_view kFeedStartKey = "events/start";
constexpr std::string_view kAnnouncementKeys = "events/announced/";
constexpr std::size_t kEraDigits = 10;

std::string EraText(std::int64_t era) {
  return fmt::format("{:0{}x}", era, kEraDigits);
}

std::string EraIn(const std::optional<std::string>& stored) {
  return stored ? stored->substr(0, kEraDigits) : EraText(0);
}

std::string KeyOfHeldEvent(PartitionId partition) {
  return fmt::format("{}{}", kHeldEventKeys, partition.value);
}

}  // namespace

bool IsFeedPosition(std::string_view text) {
  return text.size() == kEraDigits + txn::kStampBytes &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string_view EntryOf(std::string_view position) {
  constexpr std::size_t kLsnDigits = 16;
  return position.substr(0, kEraDigits + kLsnDigits);
}

// The beginnings differ at least once in 4,096 entries.
bool IsFarBehindInFeed(std::string_view position, std::string_view later) {
  constexpr std::size_t kCoarseDigits = kEraDigits + 13;
  return position.substr(0, kCoarseDigits) != later.substr(0, kCoarseDigits);
}

Result<std::string> FindEndOfFeed(const txn::Snapshot& meta) {
  return EraIn(QUORATE_TRY(meta.FindKey(kEraKey))) + txn::StampOf(meta.lsn(), txn::kStampIndexMax);
}

Result<std::string> FindStartOfFeed(const txn::Snapshot& meta) {
  return QUORATE_TRY(meta.FindKey(kFeedStartKey)).value_or(EraText(0) + txn::StampOf(Lsn{}, 0));
}

Status ForEachEventAfter(const txn::Snapshot& meta, std::string_view position,
                         const VisitEvent& visit) {
  Status decoded;
  const auto take = [&](std::string_view key, std::string_view value) {
    Result<access::Event> event = access::DecodeEvent(value);
    decoded = event ? Ok() : event.error();
    return event && visit(key.substr(kEventKeys.size()), *std::move(event));
  };
  QUORATE_TRY(meta.ForEachKey(kEventKeys, take, fmt::format("{}{}\x01", kEventKeys, position)));
  return decoded;
}

void LogOwnEvent(const txn::KeyUpdate& update, NodeId self, env::Logger& logger) {
  constexpr std::size_t kLoggedDetailsMax = 1000;
  if (!update.value || !update.key.starts_with(kEventKeys)) {
    return;
  }
  if (const auto event = access::DecodeEvent(*update.value); event && event->node == self) {
    logger.Info("event", {{"type", event->type},
                          {"actor", event->author.actor},
                          {"credential", event->author.credential},
                          {"request_id", event->author.request},
                          {"scope", event->scope},
                          {"name", event->name},
                          {"user", event->user},
                          {"source", event->source},
                          {"details", event->details.substr(0, kLoggedDetailsMax)},
                          {"outcome", event->is_uncertain ? "unknown" : "committed"},
                          {"position", update.key.substr(kEventKeys.size())}});
  }
}

// A recovery or a restore makes a cluster with another id, whose LSNs may be lower than those that
// readers have seen. Its events therefore begin a greater era. The clock separates the eras of two
// restores of one archive.
Result<std::string> EventFeed::StageEra(txn::Transaction& transaction) const {
  const std::optional<std::string> stored = QUORATE_TRY(transaction.FindKey(kEraKey));
  const std::string owner = " " + HexEncode(deps_.cluster_id);
  std::string era = EraIn(stored);
  if (stored != era + owner) {
    std::int64_t former = 0;
    std::from_chars(era.data(), era.data() + era.size(), former, 16);
    era = EraText(std::max(former + 1, deps_.clock.NowSeconds()));
    QUORATE_TRY(transaction.StageKey(std::string(kEraKey), std::nullopt, era + owner));
  }
  return era;
}

Status EventFeed::Stage(txn::Transaction& transaction, access::Event event) const {
  if (!is_on()) {
    return Ok();
  }
  event.node = deps_.self;
  if (event.time_unix_micros == 0) {
    event.time_unix_micros = deps_.clock.Now().count();
  }
  const std::string era = QUORATE_TRY(StageEra(transaction));
  return transaction.StageStampedKey(std::string(kEventKeys) + era, access::Encode(event));
}

Status EventFeed::Commit(const std::function<Status(txn::Transaction&)>& stage) const {
  return is_on() ? txn::StatusOf(txn::RunTransaction(
                       deps_.meta, {.isolation = txn::Isolation::kSerializable}, stage))
                 : Ok();
}

Status EventFeed::Publish(const access::Event& event) const {
  return Commit([&](txn::Transaction& transaction) { return Stage(transaction, event); });
}

Status EventFeed::StageHeld(txn::Transaction& transaction, PartitionId partition,
                            const std::optional<access::Event>& event) const {
  return is_on() ? transaction.StageKey(KeyOfHeldEvent(partition), std::nullopt,
                                        event ? std::optional(Encode(*event)) : std::nullopt)
                 : Ok();
}

Status EventFeed::Hold(PartitionId partition, const std::optional<access::Event>& event) const {
  return Commit(
      [&](txn::Transaction& transaction) { return StageHeld(transaction, partition, event); });
}

Result<std::optional<access::Event>> EventFeed::TakeHeld(txn::Transaction& transaction,
                                                         PartitionId partition) const {
  const auto held = QUORATE_TRY(transaction.FindKey(KeyOfHeldEvent(partition)));
  if (!held) {
    return std::optional<access::Event>();
  }
  QUORATE_TRY(StageHeld(transaction, partition, std::nullopt));
  return std::optional(QUORATE_TRY(access::DecodeEvent(*held)));
}

Status EventFeed::RecordAround(access::Event event, const std::function<Outcome()>& change) {
  const std::string key = std::string(kAnnouncementKeys) + deps_.meta.NewTransactionId().ToHex();
  event.node = deps_.self;
  event.time_unix_micros = deps_.clock.Now().count();
  const auto announce_and_run = [&]() -> Status {
    const Status announced = Commit([&](txn::Transaction& transaction) {
      return transaction.StageKey(key, std::nullopt, Encode(event));
    });
    // A purge must work on a full disk.
    if (!announced && announced.error().code() != Code::kResourceExhausted) {
      return Error(Code::kUnavailable,
                   "the change cannot be recorded: " + announced.error().message());
    }
    const Outcome outcome = change();
    QUORATE_FAULT("cluster.event_after_change");
    event.is_uncertain = outcome == Outcome::kUnknown;
    // After a failure the announcement stays, and Poll() publishes it.
    static_cast<void>(Commit([&](txn::Transaction& transaction) -> Status {
      QUORATE_TRY(transaction.StageKey(key, std::nullopt, std::nullopt));
      return outcome == Outcome::kNothingDone ? Ok() : Stage(transaction, event);
    }));
    return Ok();
  };
  MutexLock lock(mutex_);
  running_.insert(key);
  lock.Unlock();
  Status recorded = CatchExceptions(announce_and_run);
  lock.Lock();
  running_.erase(key);
  return recorded;
}

// The leader acts for a node that does not return. If that node only works for long, its change
// gets a second event with the outcome.
bool EventFeed::IsAbandoned(const std::string& key, const access::Event& event, bool leads) const {
  constexpr std::chrono::minutes kOthersWait(10);
  if (event.node == deps_.self) {
    const MutexLock lock(mutex_);
    return !running_.contains(key);
  }
  const auto age = deps_.clock.Now() - std::chrono::microseconds(event.time_unix_micros);
  return leads && std::chrono::abs(age) > kOthersWait;
}

Status EventFeed::PublishAbandoned(const txn::Snapshot& meta, bool leads) {
  std::map<std::string, access::Event> abandoned;
  QUORATE_TRY(meta.ForEachKey(kAnnouncementKeys, [&](std::string_view key, std::string_view value) {
    if (const auto event = access::DecodeEvent(value);
        event && IsAbandoned(std::string(key), *event, leads)) {
      abandoned.emplace(key, *event);
    }
    return true;
  }));
  for (auto& [key, event] : abandoned) {
    event.is_uncertain = true;
    QUORATE_TRY(Commit([&](txn::Transaction& transaction) -> Status {
      if (!QUORATE_TRY(transaction.FindKey(key))) {
        return transaction.Abort();  // It was concluded after the snapshot.
      }
      QUORATE_TRY(transaction.StageKey(key, std::nullopt, std::nullopt));
      return Stage(transaction, event);
    }));
  }
  return Ok();
}

// The number of events decides, so no wrong clock removes one.
Status EventFeed::Trim(const txn::Snapshot& meta, std::size_t kept) {
  constexpr std::size_t kRemovedAtOnce = 5000;
  std::size_t count = 0;
  std::vector<std::string> oldest;
  QUORATE_TRY(meta.ForEachKey(kEventKeys, [&](std::string_view key, std::string_view) {
    if (++count <= kRemovedAtOnce) {
      oldest.emplace_back(key);
    }
    return true;
  }));
  const std::size_t surplus = count - std::min(count, kept);
  oldest.resize(std::min(surplus, oldest.size()));
  const auto remove = [&](txn::Transaction& transaction) -> Status {
    for (const std::string& key : oldest) {
      QUORATE_TRY(transaction.StageKey(key, std::nullopt, std::nullopt));
    }
    const std::string start = std::max(QUORATE_TRY(transaction.FindKey(kFeedStartKey)).value_or(""),
                                       oldest.back().substr(kEventKeys.size()));
    return transaction.StageKey(std::string(kFeedStartKey), std::nullopt, start);
  };
  QUORATE_TRY(oldest.empty() ? Ok() : Commit(remove));
  if (surplus == oldest.size()) {
    trimmed_at_ = meta.lsn();
  }
  return Ok();
}

Status EventFeed::Poll(std::size_t kept) {
  constexpr std::size_t kCountsPerTurnover = 100;
  const bool leads = deps_.meta.status().leading;
  const txn::Snapshot meta = QUORATE_TRY(deps_.meta.LocalSnapshot());
  QUORATE_TRY(PublishAbandoned(meta, leads));
  const bool is_due = meta.lsn().value > trimmed_at_.load().value + kept / kCountsPerTurnover;
  return leads && is_due ? Trim(meta, kept) : Ok();
}

}  // namespace quorate::cluster
