// What the routes below NAME.git/info/lfs share.
//
// Their rows in routes.cc begin with "/{repository}/info/lfs/", run kHere and have a Route::Streaming handler. The
// dispatcher matches the path with and without ".git", identifies the caller, also by a signed credential
// (service/lfs/credential.h), and authorizes the action of the row. A handler then calls FindLfsReplica() before it
// reads the body.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/common/json_answers.h"
#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "net/asio.h"

namespace quorate::http {

Awaitable<void> SendLfsJson(Exchange& exchange, unsigned status, const Json& json);
// Sends {"message":...}.
Awaitable<void> SendLfsMessage(Exchange& exchange, unsigned status, std::string_view message);
// The same with the status of error_map.h. What may work later gets 429 with Retry-After, because git-lfs gives up
// after a 503.
Awaitable<void> SendLfsError(Exchange& exchange, const Error& error);

// Returns the JSON body. Returns nothing if it cannot be read; the function has then answered the client.
Awaitable<std::optional<std::string>> ReadLfsJson(Exchange& exchange, std::size_t bytes_max,
                                                  BodyMemory* memory = nullptr);

// What FindLfsReplica() does if there is no such repository, and a push of the caller would create it.
enum class IfCreatable : std::uint8_t {
  kRefuse,  // Answers 404.
  kAdmit,   // Leaves `request.repository` null.
  kCreate,  // As a push does. After a failure the handler calls service::ReleaseUnchanged().
};

// Sets `request.repository`. Returns false if the request is answered, by another node or with an error.
// REQUIRES: the body was not read.
Awaitable<bool> FindLfsReplica(Request& request, Exchange& exchange, IfCreatable if_creatable);

}  // namespace quorate::http
