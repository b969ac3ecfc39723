#include "http/api/consumers_api.h"

#include <functional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/rules/ref_protection.h"
#include "http/api/lfs_api.h"
#include "http/common/json_request.h"
#include "http/common/long_poll.h"
#include "http/common/text_answers.h"
#include "http/transport/uri.h"
#include "service/commands/transact.h"
#include "txn/changes.h"
#include "txn/consumer.h"
#include "txn/lfs_records.h"

namespace quorate::http {
namespace {

constexpr std::uint64_t kChangesDefault = 100;
constexpr std::uint64_t kChangesInAnswerMax = 1000;

using Changes = std::vector<txn::CommittedChange>;

Result<Json> ConsumerJson(const txn::Consumer& consumer, const service::RepositoryView& view) {
  const std::uint64_t lag = QUORATE_TRY(txn::LagOf(consumer, view.snapshot));
  Json json = {{"name", consumer.name},
               {"acknowledged", consumer.acknowledged.value},
               {"created", consumer.created.value},
               {"lag", lag},
               {"cut_off", consumer.cut_off()}};
  if (consumer.cut_off()) {
    json["lost_first"] = consumer.lost_first.value;
    json["lost_last"] = consumer.lost_last.value;
  }
  return json;
}

Result<Json> ChangeJson(const txn::CommittedChange& change) {
  Json json = {{"lsn", change.lsn.value},
               {"transaction", HexEncode(change.transaction_id)},
               {"actor", change.actor},
               {"time_unix_micros", change.time_unix_micros}};
  Json refs = Json::array();
  for (const txn::CommittedChange::Move& move : change.moves) {
    if (move.name == "HEAD") {
      json["head"] = {{"old", RefJson(move.before)}, {"new", RefJson(move.after)}};
    } else {
      refs.push_back(
          {{"ref", move.name}, {"old", RefJson(move.before)}, {"new", RefJson(move.after)}});
    }
  }
  json["refs"] = std::move(refs);
  for (const txn::CommittedChange::ConfigMove& move : change.configs) {
    json["config"].push_back({{"name", move.name},
                              {"old", git::ValuesForPeople(move.name, move.before)},
                              {"new", git::ValuesForPeople(move.name, move.after)}});
  }
  QUORATE_TRY(AddLfsMoves(change, json));
  return json;
}

Result<std::string> ChangeLines(const Changes& changes) {
  std::string lines;
  for (const txn::CommittedChange& change : changes) {
    lines += JsonText(QUORATE_TRY(ChangeJson(change)));
  }
  return lines;
}

// Like the lines, the document is made of one change at a time, because a tree of JSON is much larger than its text.
Result<std::string> ChangesDocument(const Changes& changes) {
  std::string text = R"({"changes":[)";
  for (const txn::CommittedChange& change : changes) {
    text += &change == changes.data() ? "" : ",";
    text += JsonText(QUORATE_TRY(ChangeJson(change)));
    text.pop_back();  // The line feed.
  }
  text += "]}\n";
  return text;
}

struct ChangesQuery {
  std::string consumer;
  std::uint64_t limit = kChangesDefault;
  std::chrono::nanoseconds deadline{};
};

Result<ChangesQuery> ParseChangesQuery(const Request& request) {
  ChangesQuery parsed;
  parsed.consumer = FindQueryValue(request.query, "consumer").value_or("");
  QUORATE_TRY(txn::CheckConsumerName(parsed.consumer));
  parsed.limit = QUORATE_TRY(request.QueryNumber("limit", kChangesDefault, 1, kChangesInAnswerMax));
  parsed.deadline = QUORATE_TRY(DeadlineOfLongPoll(request));
  return parsed;
}

struct Page {
  Changes changes;
  Lsn seen;  // The position of the snapshot.
};

// A change of hidden references alone keeps its line, so that the consumer can acknowledge it.
Awaitable<Result<Page>> ReadPage(const Request& request, const ChangesQuery& query) {
  auto read = [&request, &query](const service::RepositoryView& view) -> Result<Page> {
    const txn::Consumer consumer =
        QUORATE_TRY(txn::FindFollowingConsumer(view.snapshot, view.info.id, query.consumer));
    Page page{.changes = {}, .seen = view.snapshot.lsn()};
    page.changes = QUORATE_TRY(txn::ReadChanges(view.snapshot, consumer, query.limit));
    const git::HiddenRefs hidden = QUORATE_TRY(request.HiddenRefsIn(view));
    for (txn::CommittedChange& change : page.changes) {
      std::erase_if(change.moves, [&hidden](const auto& move) { return hidden.Hides(move.name); });
      // The id of a file is enough to download it, and it may be meant for a hidden reference.
      std::erase_if(change.lfs, [&hidden](const auto& move) {
        return !hidden.empty() && move.key.starts_with(txn::kLfsFilePrefix);
      });
    }
    return page;
  };
  co_return co_await service::ReadRepository(request.services, *request.repository,
                                             std::move(read));
}

Status ChangeConsumer(const Request& request,
                      const std::function<Status(txn::Transaction&)>& stage) {
  QUORATE_TRY(service::Transact(request.services, request.context, service::Action::kConsume,
                                *request.repository, stage));
  return Ok();
}

Result<Json> ShowConsumer(cluster::Repository& repository, const std::string& consumer) {
  const service::RepositoryView view = QUORATE_TRY(service::ViewAfterCommit(repository));
  return ConsumerJson(QUORATE_TRY(txn::FindConsumer(view.snapshot, view.info.id, consumer)), view);
}

}  // namespace

Awaitable<Status> ShowChanges(Request& request, Exchange& exchange) {
  const service::Services& services = request.services;
  const Result<ChangesQuery> parsed = ParseChangesQuery(request);
  if (!parsed) {
    co_return parsed.error();
  }
  const std::chrono::nanoseconds deadline = parsed->deadline;
  Result<Page> page = co_await ReadPage(request, *parsed);
  while (page && page->changes.empty() && services.deps.clock.Monotonic() < deadline) {
    if (!co_await WaitForEntry(services, exchange, request.repository->transactions(), page->seen,
                               deadline)) {
      break;
    }
    page = co_await ReadPage(request, *parsed);
  }
  if (!page) {
    co_return page.error();
  }
  const bool is_document = WantsJsonDocument(exchange.head().Find("accept"));
  const Result<std::string> text =
      is_document ? ChangesDocument(page->changes) : ChangeLines(page->changes);
  if (!text) {
    co_return text.error();
  }
  ResponseHead head;
  head.content_type = is_document ? "application/json" : "application/x-ndjson";
  head.headers.emplace_back("Cache-Control", "no-store");
  co_await SendWhole(exchange, std::move(head), *text);
  co_return Ok();
}

Result<Json> ListConsumers(Request& request) {
  const service::RepositoryView& view = *request.view;
  Json list = Json::array();
  for (const txn::Consumer& consumer :
       QUORATE_TRY(txn::ListConsumers(view.snapshot, view.info.id))) {
    list.push_back(QUORATE_TRY(ConsumerJson(consumer, view)));
  }
  return Json{{"consumers", std::move(list)}};
}

Result<Json> CreateConsumer(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"name"}));
  const std::string consumer = QUORATE_TRY(json.RequiredText("name"));
  QUORATE_TRY(ChangeConsumer(request, [&](txn::Transaction& transaction) {
    return transaction.StageConsumerCreate(request.repository->id(), consumer);
  }));
  return ShowConsumer(*request.repository, consumer);
}

Result<Json> RemoveConsumer(Request& request) {
  const std::string& consumer = request.arguments[0];
  QUORATE_TRY(txn::CheckConsumerName(consumer));
  QUORATE_TRY(ChangeConsumer(request, [&](txn::Transaction& transaction) {
    return transaction.StageConsumerRemove(request.repository->id(), consumer);
  }));
  return Json{{"removed", consumer}};
}

Result<Json> Acknowledge(Request& request) {
  const std::string& consumer = request.arguments[0];
  QUORATE_TRY(txn::CheckConsumerName(consumer));
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"lsn"}));
  const Lsn lsn{QUORATE_TRY(json.RequiredCount("lsn"))};
  QUORATE_TRY(ChangeConsumer(request, [&](txn::Transaction& transaction) {
    return transaction.StageConsumerAck(request.repository->id(), consumer, lsn);
  }));
  return ShowConsumer(*request.repository, consumer);
}

}  // namespace quorate::http
