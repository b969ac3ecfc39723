// How the admin API reads and answers JSON.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "http/transport/exchange.h"
#include "txn/snapshot.h"

namespace quorate::http {

// Keeps the members of objects in the order in which they were added, as the documentation shows
// them.
using Json = nlohmann::ordered_json;

Awaitable<void> SendJson(Exchange& exchange, unsigned status, const Json& json,
                         int retry_after_seconds = 0);

// {"error":{"code":...,"message":...}}
Json ErrorJson(const Error& error);
Awaitable<void> SendJsonError(Exchange& exchange, const Error& error);

// Fails like RequestBody::Read(), or with the error of `admit` (see below).
Awaitable<Result<std::string>> ReadWholeBody(Exchange& exchange, std::size_t bytes_max,
                                             const std::function<Status(std::size_t bytes)>& admit);

// Returns the JSON body of a request. Returns nullopt if it cannot be read; the function has then
// answered the client. Unless `admit` is empty, it learns of each new size of the body, and may refuse it.
Awaitable<std::optional<std::string>> ReadJsonBody(
    Exchange& exchange, std::size_t bytes_max,
    const std::function<Status(std::size_t bytes)>& admit);

// An object id, "ref: NAME", or null.
Json RefJson(const std::optional<txn::RefValue>& value);

template <class Id>
Json IdsJson(const std::vector<Id>& ids) {
  Json numbers = Json::array();
  for (const Id id : ids) {
    numbers.push_back(id.value);
  }
  return numbers;
}

}  // namespace quorate::http
