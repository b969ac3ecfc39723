#include "http/api/history_api.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "env/wait.h"
#include "http/transport/uri.h"
#include "service/push/transaction_name.h"

namespace quorate::http {
namespace {

constexpr std::size_t kStringBytes = sizeof(std::string);  // Without its characters.
constexpr std::size_t kLogLimitDefault = 50;
constexpr std::size_t kLogLimitMax = 10'000;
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

// Whether the event dropped commits from its reference. Null if a short walk does not show it. Blocks.
Json ForcedJson(objects::ObjectStore& objects, const txn::RefEvent& event) {
  if (!event.before || !event.after || event.name == "HEAD") {
    return false;
  }
  const std::optional<bool> forward = objects.IsAncestorNearby(event.before->id, event.after->id);
  return forward ? Json(!*forward) : Json();
}

// The newest events that the caller may see; only those of `ref` unless it is empty.
Result<std::vector<txn::RefEvent>> ReadEvents(const Request& request, std::string_view ref,
                                              std::size_t limit) {
  const git::HiddenRefs hidden = QUORATE_TRY(request.HiddenRefsIn(*request.view));
  std::vector<txn::RefEvent> events;
  const auto add = [&](const txn::RefEvent& event) {
    if ((ref.empty() || event.name == ref) && !hidden.Hides(event.name)) {
      events.push_back(event);
    }
    return events.size() < limit;
  };
  QUORATE_TRY(request.view->snapshot.ForEachEvent(request.view->info.id, add));
  return events;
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

Result<Json> ShowLog(Request& request) {
  const service::RepositoryView& view = *request.view;
  const std::size_t limit =
      QUORATE_TRY(request.QueryNumber("limit", kLogLimitDefault, 1, kLogLimitMax));
  const std::string ref = FindQueryValue(request.query, "ref").value_or("");
  if (!ref.empty() && ref != "HEAD" && !ref.starts_with("refs/")) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("give the full name of the reference, such as refs/heads/{}", Printable(ref)));
  }
  // Each of these events costs a walk of commits.
  const std::size_t compared = QUORATE_TRY(request.QueryFlag("forced")) ? kLogLimitDefault : 0;
  Json list = Json::array();
  std::size_t option_bytes = 0;
  for (const txn::RefEvent& event : QUORATE_TRY(ReadEvents(request, ref, limit))) {
    const auto options = QUORATE_TRY(view.snapshot.PushOptionsOf(view.info.id, event.lsn));
    for (const std::string& option : options) {
      option_bytes += sizeof(Json) + kStringBytes + option.size();
    }
    if (option_bytes > kOptionBytesMax) {
      return Error(
          Code::kResourceExhausted,
          fmt::format(
              "these events have more than {} MiB of push options; ask with a limit of {} or less",
              kOptionBytesMax >> 20, list.size()));
    }
    Json& json = list.emplace_back(EventJson(event, options));
    if (list.size() <= compared) {
      json["forced"] = ForcedJson(request.repository->objects(), event);
    }
  }
  return Json{{"events", std::move(list)}};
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
