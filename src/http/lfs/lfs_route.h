// What the routes below NAME.git/info/lfs share.
//
// Their rows in routes.cc begin with "/{repository}/info/lfs/". The dispatcher matches the path with and without
// ".git", and also identifies a caller by a signed credential (service/lfs/credential.h).
#pragma once

#include <cstddef>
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
// A shortage of descriptors or memory on any node becomes kUnavailable, without the paths of that node.
Error ErrorForLfsClient(const Error& error);
// Sends that with the status of error_map.h. What may work later gets 429 with Retry-After, because git-lfs gives up
// after a 503.
Awaitable<void> SendLfsError(Exchange& exchange, const Error& failure);

// Returns the JSON body. Returns nothing if it cannot be read; the function has then answered the client.
Awaitable<std::optional<std::string>> ReadLfsJson(Exchange& exchange, std::size_t bytes_max,
                                                  BodyMemory* memory = nullptr);

}  // namespace quorate::http
