#include "http/common/json_answers.h"

#include <algorithm>
#include <utility>

#include "base/field_error.h"
#include "http/common/browser_site.h"
#include "http/common/error_map.h"
#include "http/common/text_answers.h"
#include "http/transport/uri.h"
#include "txn/consumer.h"

namespace quorate::http {
namespace {

Awaitable<void> SendJsonErrorAs(Exchange& exchange, unsigned status, const Error& error) {
  const Json json = ErrorJson(error);
  co_await SendJson(exchange, status, json, status == 503 ? 1 : 0);
}

}  // namespace

Awaitable<void> SendJson(Exchange& exchange, unsigned status, const Json& json,
                         int retry_after_seconds) {
  return SendJsonText(exchange, status, JsonText(json), retry_after_seconds);
}

std::string JsonText(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Awaitable<void> SendJsonText(Exchange& exchange, unsigned status, std::string text,
                             int retry_after_seconds) {
  ResponseHead head;
  head.status = status;
  head.content_type = "application/json";
  head.headers.emplace_back("Cache-Control", "no-store");
  if (retry_after_seconds > 0) {
    head.headers.emplace_back("Retry-After", std::to_string(retry_after_seconds));
  }
  co_await SendWhole(exchange, std::move(head), text);
}

Json ErrorJson(const Error& error) {
  Json json = {{"error", {{"code", CodeName(error.code())}, {"message", error.message()}}}};
  if (const std::string_view field = FieldOf(error); !field.empty()) {
    json["error"]["field"] = field;
  }
  return json;
}

Awaitable<void> SendJsonError(Exchange& exchange, const Error& error) {
  const HttpError mapped = HttpErrorOf(error);
  if (error.code() == Code::kUnauthenticated) {
    // wget, for one, sends its password only after this challenge.
    if (!IsOfBrowser(exchange.head())) {
      exchange.response().AddHeader("WWW-Authenticate", "Basic realm=\"Quorate\"");
    }
    exchange.response().AddHeader("WWW-Authenticate", "Bearer realm=\"Quorate\"");
  }
  Json json = ErrorJson(error);
  if (const txn::ConsumerCutOff* cut_off = txn::CutOffOf(error)) {
    json["error"]["lost_first"] = cut_off->lost_first.value;
    json["error"]["lost_last"] = cut_off->lost_last.value;
    co_return co_await SendJson(exchange, 410, json);
  }
  co_await SendJson(exchange, mapped.status, json, mapped.retry_after_seconds);
}

Json RefJson(const std::optional<txn::RefValue>& value) {
  if (!value.has_value()) {
    return nullptr;
  }
  return value->symref.empty() ? Json(value->id.ToHex()) : Json("ref: " + value->symref);
}

Awaitable<Result<std::string>> ReadWholeBody(Exchange& exchange, std::size_t bytes_max,
                                             BodyMemory* memory) {
  constexpr std::size_t kGuessedBytes = 1 << 20;
  std::uint64_t covered = 64 << 10;
  exchange.body().LimitBytes(bytes_max);
  std::string body;
  for (;;) {
    Result<std::string_view> piece = co_await exchange.body().Read();
    if (!piece) {
      co_return std::move(piece).error();
    }
    if (piece->empty()) {
      co_return body;
    }
    body += *piece;
    if (memory != nullptr && body.size() > covered) {
      const std::size_t guess = body.size() <= kGuessedBytes ? kGuessedBytes : bytes_max;
      covered = std::clamp<std::uint64_t>(
          ParseNumber(exchange.head().Find("content-length")).value_or(guess), 1, bytes_max);
      memory->grant.reset();  // Bodies that grew side by side could wait for each other.
      Result<service::Admission::Grant> grant =
          co_await memory->admission.Admit(service::WorkClass::kBody, exchange.client(),
                                           std::stop_token(), covered * memory->factor);
      if (!grant) {
        co_return Error(Code::kUnavailable, grant.error().message());
      }
      memory->grant.emplace(*std::move(grant));
    }
  }
}

Awaitable<std::optional<std::string>> ReadJsonBody(Exchange& exchange, std::size_t bytes_max,
                                                   BodyMemory* memory) {
  // Protects against requests that a foreign web page makes in a user's browser: a form cannot send
  // this type, and a script needs a permission that this server does not give.
  if (MediaType(exchange.head().Find("content-type")) != "application/json") {
    const Error error(Code::kInvalidArgument, "Content-Type must be application/json");
    co_await SendJsonErrorAs(exchange, 415, error);
    co_return std::nullopt;
  }
  Result<std::string> body = co_await ReadWholeBody(exchange, bytes_max, memory);
  if (!body) {
    const bool large = body.error().code() == Code::kResourceExhausted;
    co_await SendJsonErrorAs(exchange, large ? 413 : HttpErrorOf(body.error().code()).status,
                             body.error());
    co_return std::nullopt;
  }
  co_return std::move(*body);
}

}  // namespace quorate::http
