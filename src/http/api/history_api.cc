#include "http/api/history_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "env/wait.h"
#include "http/api/browser.h"
#include "http/api/forced_moves.h"
#include "http/transport/uri.h"
#include "query/browse/text_finder.h"
#include "service/push/transaction_name.h"

namespace quorate::http {
namespace {

constexpr std::size_t kStringBytes = sizeof(std::string);  // Without its characters.
constexpr std::size_t kLogLimitDefault = 50;
constexpr std::size_t kLogLimitMax = 10'000;
// By one page with `only_forced`, unless its limit is higher.
constexpr std::size_t kExaminedEventsMax = 1000;
// In one answer, which repeats the options of a push for each of its references.
constexpr std::size_t kOptionBytesMax = 32 << 20;

Json EventJson(const txn::RefEvent& event, const std::vector<std::string>& push_options) {
  Json json = {{"lsn", event.lsn.value},     {"transaction", HexEncode(event.transaction_id)},
               {"actor", event.actor},       {"time_unix_micros", event.time_unix_micros},
               {"ref", event.name},          {"old", RefJson(event.before)},
               {"new", RefJson(event.after)}};
  json["push_options"] = push_options;
  return json;
}

// The position of an event in the history: its LSN, and its index in that entry.
using LogCursor = std::pair<std::uint64_t, std::uint64_t>;

Result<LogCursor> ParseLogCursor(std::string_view text) {
  if (text.empty()) {
    return LogCursor(UINT64_MAX, 0);
  }
  const std::optional<std::uint64_t> lsn = ParseNumber(TakeLine(text, '.'));
  const std::optional<std::uint64_t> index = ParseNumber(text);
  if (!lsn || !index) {
    return Error(Code::kInvalidArgument, "the cursor is not the member \"next\" of an answer");
  }
  return LogCursor(*lsn, *index);
}

// The events that a request asks for.
struct LogQuery {
  std::size_t limit = 0;
  LogCursor start{};
  git::HiddenRefs hidden{};
  std::string ref{};  // Empty: all references.
  std::optional<query::TextFinder> filter{};
  bool with_forced = false;
  bool only_forced = false;

  bool Selects(const txn::RefEvent& event) const {
    return LogCursor(event.lsn.value, event.index) <= start && (ref.empty() || event.name == ref) &&
           !hidden.Hides(event.name) &&
           (!filter || filter->FindIn(event.name) || filter->FindIn(event.actor));
  }
};

Result<LogQuery> ParseLogQuery(const Browser& browser, const service::RepositoryView& view) {
  LogQuery asked;
  asked.limit =
      QUORATE_TRY(browser.request().QueryNumber("limit", kLogLimitDefault, 1, kLogLimitMax));
  asked.start = QUORATE_TRY(ParseLogCursor(QUORATE_TRY(browser.Parameter("cursor"))));
  asked.hidden = QUORATE_TRY(browser.request().HiddenRefsIn(view));
  asked.ref = QUORATE_TRY(browser.Parameter("ref"));
  if (!asked.ref.empty() && asked.ref != "HEAD" && !asked.ref.starts_with("refs/")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("give the full name of the reference, such as refs/heads/{}",
                             Printable(asked.ref)));
  }
  if (const std::string filter = QUORATE_TRY(browser.Parameter("filter")); !filter.empty()) {
    asked.filter = QUORATE_TRY(query::TextFinder::For(filter, /*match_case=*/false));
  }
  asked.only_forced = QUORATE_TRY(browser.Flag("only_forced"));
  asked.with_forced = QUORATE_TRY(browser.Flag("forced")) || asked.only_forced;
  return asked;
}

// Collects one page of the log.
class LogPage {
 public:
  LogPage(Browser& browser, const service::RepositoryView& view, LogQuery asked)
      : repo_(browser.repo()),
        view_(view),
        asked_(std::move(asked)),
        moves_(repo_, browser.request().repository->objects()) {}

  Result<Json> Read() {
    Status added;
    QUORATE_TRY(view_.snapshot.ForEachEvent(view_.info.id, [&](const txn::RefEvent& event) {
      added = asked_.Selects(event) ? Add(event) : repo_.Step();
      return added.has_value();
    }));
    QUORATE_TRY(query::UntilEnough(added));
    return Json{{"events", std::move(events_)}, {"next", std::move(next_)}};
  }

 private:
  bool IsFull() const {
    return events_.size() == asked_.limit || moves_.is_spent() ||
           examined_ == std::max(asked_.limit, kExaminedEventsMax);
  }

  Status Add(const txn::RefEvent& event) {
    if (IsFull()) {
      next_ = fmt::format("{}.{}", event.lsn.value, event.index);
      return query::Enough();
    }
    examined_ += 1;
    const std::optional<bool> forced =
        asked_.with_forced ? QUORATE_TRY(moves_.IsForced(event)) : std::nullopt;
    if (!asked_.only_forced || forced.value_or(true)) {
      Json json = EventJson(event, QUORATE_TRY(ReadPushOptions(event)));
      if (asked_.with_forced) {
        json["forced"] = OrNull(forced);
      }
      events_.push_back(std::move(json));
    }
    return repo_.Step();
  }

  Result<std::vector<std::string>> ReadPushOptions(const txn::RefEvent& event) {
    auto options = QUORATE_TRY(view_.snapshot.PushOptionsOf(view_.info.id, event.lsn));
    for (const std::string& option : options) {
      option_bytes_ += sizeof(Json) + kStringBytes + option.size();
    }
    if (option_bytes_ > kOptionBytesMax) {
      return Error(
          Code::kResourceExhausted,
          fmt::format(
              "these events have more than {} MiB of push options; ask with a limit of {} or less",
              kOptionBytesMax >> 20, events_.size()));
    }
    return options;
  }

  query::Repo& repo_;
  const service::RepositoryView& view_;
  const LogQuery asked_;
  ForcedMoves moves_;
  Json events_ = Json::array();
  Json next_;
  std::size_t examined_ = 0;
  std::size_t option_bytes_ = 0;
};

Status AnswerWithLog(Browser& browser) {
  const service::RepositoryView view =
      QUORATE_TRY(service::ViewOf(*browser.request().repository, browser.snapshot()));
  LogPage page(browser, view, QUORATE_TRY(ParseLogQuery(browser, view)));
  browser.Answer(QUORATE_TRY(page.Read()));
  return Ok();
}

Json OutcomeJson(const std::string& id, const txn::TransactionOutcome& outcome) {
  Json json = {{"transaction", HexEncode(id)}, {"state", StateName(outcome.state)}};
  if (outcome.committed) {
    json["lsn"] = outcome.committed->lsn.value;
    json["time_unix_micros"] = outcome.committed->time_unix_micros;
    json["actor"] = outcome.committed->actor;
  }
  if (outcome.aborted) {
    json["code"] = CodeName(outcome.aborted->code);
    json["reason"] = outcome.aborted->reason;
    json["time_unix_micros"] = outcome.aborted->time_unix_micros;
  }
  json["known_from"] = outcome.known_from.value;
  return json;
}

}  // namespace

Awaitable<Status> ShowLog(Request& request, Exchange& exchange) {
  return Browser::Run(request, exchange, &AnswerWithLog, /*allows_import=*/true);
}

Result<Json> ShowTransaction(Request& request) {
  using Outcome = Result<txn::TransactionOutcome>;
  const std::string id = QUORATE_TRY(service::ParseTransactionId(request.arguments[0]));
  const auto find = [&](Callback<Outcome> done) {
    request.repository->transactions().FindOutcome(id, std::move(done));
  };
  return OutcomeJson(id, QUORATE_TRY(env::Await<Outcome>(find)));
}

}  // namespace quorate::http
