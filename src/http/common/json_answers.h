// How the admin API reads and answers JSON.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "http/transport/exchange.h"
#include "service/admission/admission.h"
#include "txn/snapshot.h"

namespace quorate::http {

// Keeps the members of objects in the order in which they were added, as the documentation shows
// them.
using Json = nlohmann::ordered_json;

Awaitable<void> SendJson(Exchange& exchange, unsigned status, const Json& json,
                         int retry_after_seconds = 0);

// Its two halves. Bytes that are not UTF-8 become U+FFFD.
std::string JsonText(const Json& json);
Awaitable<void> SendJsonText(Exchange& exchange, unsigned status, std::string text,
                             int retry_after_seconds = 0);

// {"error":{"code":...,"message":...}}
Json ErrorJson(const Error& error);
Awaitable<void> SendJsonError(Exchange& exchange, const Error& error);

// The memory of a large body, and of what its handler makes of it.
struct BodyMemory {
  service::Admission& admission;
  std::size_t factor = 4;  // Bytes for each byte of the body.
  std::optional<service::Admission::Grant> grant{};
};

// Fails like RequestBody::Read(), or with kUnavailable if there is too little memory. `memory` may be null if `bytes_max` is small.
Awaitable<Result<std::string>> ReadWholeBody(Exchange& exchange, std::size_t bytes_max,
                                             BodyMemory* memory);

// Returns the JSON body of a request. Returns nullopt if it cannot be read; the function has then answered the client.
Awaitable<std::optional<std::string>> ReadJsonBody(Exchange& exchange, std::size_t bytes_max,
                                                   BodyMemory* memory);

// An object id, "ref: NAME", or null.
Json RefJson(const std::optional<txn::RefValue>& value);

// Returns the array of what `describe` makes of each item.
template <class Items, class Describe>
Json ArrayJson(const Items& items, const Describe& describe) {
  Json array = Json::array();
  for (const auto& item : items) {
    array.push_back(describe(item));
  }
  return array;
}

template <class Id>
Json IdsJson(const std::vector<Id>& ids) {
  return ArrayJson(ids, [](Id id) { return id.value; });
}

template <class T>
Json OrNull(const std::optional<T>& value) {
  return value ? Json(*value) : Json();
}

inline Json NullIfEmpty(const std::string& text) {
  return text.empty() ? Json() : Json(text);
}

}  // namespace quorate::http
