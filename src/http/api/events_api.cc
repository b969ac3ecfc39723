#include "http/api/events_api.h"

#include <chrono>
#include <string>
#include <utility>

#include "base/field_error.h"
#include "cluster/meta/event_feed.h"
#include "http/common/long_poll.h"
#include "http/transport/uri.h"
#include "net/hop.h"
#include "service/admission/admission.h"
#include "service/events/read_events.h"

namespace quorate::http {
namespace {

constexpr std::string_view kEndOfFeed = "now";

Result<service::FeedQuery> ParseFeedQuery(const Request& request) {
  service::FeedQuery query{.after = FindQueryValue(request.query, "after").value_or("")};
  if (!query.after.empty() && query.after != kEndOfFeed && !cluster::IsFeedPosition(query.after)) {
    return FieldError("after", R"("after" must be the position of an event, or now)");
  }
  query.scope = QUORATE_TRY(AboutField(
      "scope", access::ParseScope(FindQueryValue(request.query, "scope").value_or("*"))));
  query.limit = QUORATE_TRY(request.QueryNumber("limit", 100, 1, 1000));
  if (!request.node().metadata().events.is_on()) {
    return Error(Code::kConflict,
                 "the cluster records no events until its upgrade is final; an administrator can "
                 "run `quorate cluster finalize`");
  }
  return query;
}

// Moves `query` to the end of the page, and `seen` to its snapshot. A node that lags gives the events that it has, but
// never claims that no more follow.
Awaitable<Result<service::FeedPage>> ReadFeedPage(Request& request, Exchange& exchange,
                                                  service::FeedQuery& query, Lsn& seen) {
  const Result<txn::Snapshot> current = co_await service::TakeSnapshot(request.node().meta());
  const Result<txn::Snapshot> meta = current ? current : request.node().meta().LocalSnapshot();
  if (!meta) {
    co_return current.error();
  }
  seen = meta->lsn();
  auto read = [&]() -> Result<service::FeedPage> {
    // The credential may have been revoked during the wait.
    QUORATE_TRY(request.node().access().CheckStillValid(request.context.caller));
    if (query.after == kEndOfFeed) {
      query.after = QUORATE_TRY(cluster::FindEndOfFeed(*meta));
    }
    service::FeedPage page =
        QUORATE_TRY(service::ReadFeed(request.node().metadata(), *meta, request.context, query));
    if (!current && page.items.empty()) {
      return current.error();
    }
    page.has_more = page.has_more || !current;
    query.after = page.next;
    return page;
  };
  service::CallerPool pool =
      request.services.admission.Threads(service::ThreadsFor::kReads, exchange.client());
  co_return co_await net::OnPool(pool, std::move(read));
}

}  // namespace

Awaitable<Status> ShowEvents(Request& request, Exchange& exchange) {
  Result<service::FeedQuery> query = ParseFeedQuery(request);
  const Result<std::chrono::nanoseconds> deadline = DeadlineOfLongPoll(request);
  if (!query || !deadline) {
    co_return query ? deadline.error() : query.error();
  }
  Lsn seen;
  Result<service::FeedPage> page = co_await ReadFeedPage(request, exchange, *query, seen);
  while (page && page->items.empty() && request.services.deps.clock.Monotonic() < *deadline) {
    if (!page->has_more && !co_await WaitForEntry(request.services, exchange, request.node().meta(),
                                                  seen, *deadline)) {
      break;
    }
    page = co_await ReadFeedPage(request, exchange, *query, seen);
  }
  if (!page) {
    co_return page.error();
  }
  const Json answer = {{"events", ArrayJson(page->items, service::FeedItemJson)},
                       {"next", page->next},
                       {"more", page->has_more}};
  co_await SendJson(exchange, 200, answer);
  co_return Ok();
}

}  // namespace quorate::http
