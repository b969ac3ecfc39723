#include "hooks/event_sender.h"

#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/catch_exceptions.h"
#include "base/digest.h"
#include "hooks/redirect.h"
#include "hooks/refusal.h"
#include "http_client/url.h"

namespace quorate::hooks {
namespace {

// Many threads may wait for receivers, but making an event takes memory. Further threads wait for their turn.
constexpr int kRenderingMax = 8;
constexpr int kUnauthorized = 401;
constexpr int kRequestTimeout = 408;
constexpr int kContentTooLarge = 413;
constexpr int kTooManyRequests = 429;
// Stays below 100 KiB, the lowest default of common web frameworks.
constexpr EventLimits kBriefEvent = {.commits = 20, .text_bytes = 20 << 10, .path_bytes = 16 << 10};

bool Refuses(const http_client::Response& response) {
  return response.status / 100 == 4 && response.status != kRequestTimeout &&
         response.status != kTooManyRequests;
}

const char* OutcomeOf(const Result<http_client::Response>& response, bool skips_refused) {
  if (response && response->ok()) {
    return "delivered";
  }
  return response && skips_refused && Refuses(*response) ? "refused" : "failed";
}

Status StatusOfAnswer(const access::Webhook& webhook, const http_client::Response& response,
                      std::int64_t& retry_after) {
  if (response.ok()) {
    return Ok();
  }
  retry_after = response.retry_after.count();
  std::string reason = fmt::format("it answered with status {}", response.status);
  if (std::optional<std::string> url = http_client::PublicUrl(response.location)) {
    return Error(Code::kUnavailable, std::move(reason))
        .WithDetail(std::make_shared<RedirectDetail>(*std::move(url)));
  }
  if (response.status == kUnauthorized) {
    reason += fmt::format(R"(; if it wants a new token, set "{}")",
                          http_client::HasCredential(webhook.url) ? "url" : "authorization");
  }
  return Refuses(response) ? Refusal(std::move(reason))
                           : Error(Code::kUnavailable, std::move(reason));
}

}  // namespace

EventSender::EventSender(AllowedHosts allowed, const env::Clock& clock, env::Metrics& metrics,
                         SendDelivery send)
    : allowed_(std::move(allowed)), send_(std::move(send)), clock_(clock), metrics_(metrics) {
}

Status EventSender::Send(const Event& event, const std::atomic<bool>& stopping,
                         std::int64_t& retry_after) {
  http_client::Response response = QUORATE_TRY(SendWithin({}, event, stopping));
  if (response.status == kContentTooLarge) {
    response = QUORATE_TRY(SendWithin(kBriefEvent, event, stopping));
  }
  return StatusOfAnswer(event.webhook, response, retry_after);
}

Status EventSender::SendFeedEvent(const access::Webhook& webhook, std::string_view id,
                                  std::string body, std::string proxy,
                                  const std::atomic<bool>& stopping, std::int64_t& retry_after) {
  Delivery delivery{
      .id = std::string(id), .body = std::move(body), .proxy = std::move(proxy), .kind = "feed"};
  return StatusOfAnswer(webhook, QUORATE_TRY(Post(webhook, std::move(delivery), stopping)),
                        retry_after);
}

Result<http_client::Response> EventSender::SendWithin(const EventLimits& limits, const Event& event,
                                                      const std::atomic<bool>& stopping) {
  std::string body = QUORATE_TRY(Render(event, limits));
  return Post(event.webhook,
              {.id = event.webhook_name + " " + event.push.transaction + " " + event.push.ref,
               .body = std::move(body),
               .proxy = event.proxy},
              stopping);
}

// Completes `delivery` from the webhook, and sends only a digest of its id.
Result<http_client::Response> EventSender::Post(const access::Webhook& webhook, Delivery delivery,
                                                const std::atomic<bool>& stopping) {
  delivery.url = webhook.url;
  delivery.secret = webhook.secret;
  delivery.authorization = webhook.authorization;
  delivery.id = HexEncode(Sha256(delivery.id).view().substr(0, 16));
  Result<http_client::Response> response =
      send_(delivery, allowed_, clock_.WallUnix() / std::chrono::seconds(1), stopping);
  metrics_
      .GetCounter("quorate_webhooks_total", "Requests to webhooks, by outcome",
                  {{"outcome", OutcomeOf(response, webhook.skips_refused)}})
      .Add();
  return response;
}

Result<std::string> EventSender::Render(const Event& event, const EventLimits& limits) {
  Status read;
  const FindObject find = [&](const git::ObjectId& id, std::uint64_t size_max) {
    auto found = event.find(id, size_max);
    if (!found && found.error().code() != Code::kResourceExhausted && event.first_attempt) {
      read = found.error();
    }
    return found;
  };
  MutexLock lock(mutex_);
  while (rendering_ >= kRenderingMax) {
    rendered_.Wait(mutex_);
  }
  ++rendering_;
  lock.Unlock();
  Result<std::string> body = CatchExceptions(
      [&]() -> Result<std::string> { return RenderPushEvent(event.push, find, limits); });
  lock.Lock();
  --rendering_;
  rendered_.NotifyOne();
  QUORATE_TRY(read);
  return body;
}

}  // namespace quorate::hooks
