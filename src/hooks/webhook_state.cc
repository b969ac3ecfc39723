#include "hooks/webhook_state.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "hooks/delivery.h"
#include "hooks/start.h"
#include "hooks/target.h"
#include "proto/webhook.pb.h"
#include "txn/run_transaction.h"

namespace quorate::hooks {
namespace {

std::string KeyOf(const std::string& name) {
  return "webhook/" + name;
}

std::string KeyOfRestored(const std::string& id) {
  return "restore/" + id;
}

bool WasClockAhead(const proto::WebhookState& record, std::chrono::microseconds now) {
  const std::int64_t failed = std::max(record.failed_unix(), record.next_unix() - kPauseSecondsMax);
  return env::WallClock::IsFarAhead(std::chrono::seconds(failed), now);
}

bool BelongsTo(const proto::WebhookState& record, const access::Webhook& webhook) {
  // A stored state may have the time 0, or the time that a failing script had before `hook set` corrected it.
  const bool script_failed = webhook.url.empty() && record.attempts() > 0;
  return record.created_unix_micros() == webhook.created_unix_micros ||
         record.created_unix_micros() == 0 || script_failed;
}

// The name of a script has its scope, so that of a single repository changes with a rename. Returns the positions that it has
// under other names.
Result<std::map<std::string, std::string>> FindFormerPositions(const txn::Snapshot& snapshot,
                                                               const std::string& name,
                                                               const access::Webhook& webhook) {
  std::map<std::string, std::string> found;
  if (!webhook.url.empty() || access::IsPrefix(webhook.scope)) {
    return found;
  }
  const std::string prefix = KeyOf(std::string(kScriptTargets));
  QUORATE_TRY(snapshot.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
    proto::WebhookState record;
    if (key != KeyOf(name) && !access::IsPrefix(key.substr(prefix.size())) &&
        record.ParseFromString(std::string(value)) &&
        (record.created_unix_micros() == webhook.created_unix_micros ||
         record.created_unix_micros() == 0)) {
      found.emplace(key, value);
    }
    return true;
  }));
  return found;
}

}  // namespace

Result<WebhookState> ReadState(const txn::Snapshot& snapshot, RepositoryId repository,
                               const std::string& name, const access::Webhook& webhook,
                               const env::WallClock& clock) {
  const std::chrono::microseconds now = clock.Now();
  const auto former = QUORATE_TRY(FindFormerPositions(snapshot, name, webhook));
  const auto stored = former.empty() ? QUORATE_TRY(snapshot.FindKey(KeyOf(name)))
                                     : std::optional(former.begin()->second);
  proto::WebhookState record;
  if (stored && record.ParseFromString(*stored) && BelongsTo(record, webhook)) {
    return WebhookState{.delivered = Lsn{record.delivered()},
                        .moves_delivered = record.moves_delivered(),
                        .attempts = record.attempts(),
                        .next_unix = WasClockAhead(record, now) ? 0 : record.next_unix(),
                        .reason = record.reason(),
                        .skipped = {.count = record.refused(),
                                    .last = Lsn{record.last_refused()},
                                    .reason = record.last_refusal()},
                        .failed_unix = record.failed_unix(),
                        .redirect = record.redirect()};
  }
  if (const auto restored =
          QUORATE_TRY(FindRestoredPosition(snapshot, IdOfTarget(name, webhook)))) {
    return WebhookState{.delivered = *restored};
  }
  return WebhookState{.delivered = QUORATE_TRY(FindStart(snapshot, repository, webhook, now))};
}

Status WriteState(cluster::Repository& repository, const std::string& name,
                  const access::Webhook& webhook, const WebhookState& state,
                  const txn::Snapshot* unchanged_since) {
  std::optional<std::optional<std::string>> expected;
  if (unchanged_since != nullptr) {
    expected.emplace(QUORATE_TRY(unchanged_since->FindKey(KeyOf(name))));
  }
  proto::WebhookState record;
  record.set_delivered(state.delivered.value);
  record.set_moves_delivered(state.moves_delivered);
  record.set_attempts(state.attempts);
  record.set_next_unix(state.next_unix);
  record.set_failed_unix(state.failed_unix);
  record.set_reason(state.reason);
  record.set_redirect(state.redirect);
  record.set_refused(state.skipped.count);
  record.set_last_refused(state.skipped.last.value);
  record.set_last_refusal(state.skipped.reason);
  record.set_created_unix_micros(webhook.created_unix_micros);
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    for (const auto& [key, value] :
         QUORATE_TRY(FindFormerPositions(transaction.snapshot(), name, webhook))) {
      QUORATE_TRY(transaction.StageKey(key, std::nullopt, std::nullopt));
    }
    return transaction.StageKey(KeyOf(name), expected, record.SerializeAsString());
  };
  return txn::StatusOf(txn::RunTransaction(repository.transactions(),
                                           {.is_tentative = true, .awaits_apply = false}, stage));
}

Result<Positions> FindWaiting(const access::AccessTable& table,
                              const cluster::StoredRepository& repository, Lsn upto,
                              const env::WallClock& clock) {
  Positions waiting;
  for (const auto& [name, target] : TargetsOf(table)) {
    if (!Reaches(table, target, repository.name)) {
      continue;
    }
    const WebhookState state =
        QUORATE_TRY(ReadState(repository.snapshot, repository.id, name, target.webhook, clock));
    const std::optional<Lsn> next = QUORATE_TRY(repository.snapshot.FindChangeAfter(
        repository.id, state.delivered, txn::ChangeKinds::kWithoutLfs));
    if (next && *next <= upto) {
      // Two scripts that release 0.4.0 has restored may have one id.
      Lsn& position = waiting.try_emplace(IdOfTarget(name, target.webhook), upto).first->second;
      position = std::min(position, state.delivered);
    }
  }
  return waiting;
}

Status StageRestoredPosition(txn::Transaction& transaction, const std::string& id, Lsn position) {
  std::string value;
  AppendBigEndian64(value, position.value);
  return transaction.StageKey(KeyOfRestored(id), std::nullopt, std::move(value));
}

Result<std::optional<Lsn>> FindRestoredPosition(const txn::Snapshot& snapshot,
                                                const std::string& id) {
  const std::optional<std::string> value = QUORATE_TRY(snapshot.FindKey(KeyOfRestored(id)));
  if (value && value->size() != 8) {
    return Error(Code::kCorruption, "the restored position of a webhook is not readable");
  }
  return value ? std::optional(Lsn{ReadBigEndian64(*value)}) : std::nullopt;
}

Status SkipChanges(const access::AccessTable& table, cluster::Repository& repository, Lsn upto) {
  for (const auto& [name, target] : TargetsOf(table)) {
    if (Reaches(table, target, repository.name())) {
      QUORATE_TRY(WriteState(repository, name, target.webhook, {.delivered = upto}));
    }
  }
  return Ok();
}

Status ResumeAfterRestore(const access::AccessTable& table, cluster::Repository& repository,
                          const txn::Snapshot& restored) {
  for (const auto& [name, target] : TargetsOf(table)) {
    if (Reaches(table, target, repository.name())) {
      const std::optional<Lsn> position =
          QUORATE_TRY(FindRestoredPosition(restored, IdOfTarget(name, target.webhook)));
      QUORATE_TRY(WriteState(repository, name, target.webhook,
                             {.delivered = position.value_or(restored.lsn())}));
    }
  }
  return Ok();
}

}  // namespace quorate::hooks
