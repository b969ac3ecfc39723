// Answers small fetches without a child process. Clients make many of them, because each push is
// followed by small fetches of other clients.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/asio.h"
#include "service/services.h"

namespace quorate::service {

// Returns the body of the answer to a v2 fetch with these arguments, which are everything after the
// head of the request. Returns nullopt if the fetch is not small, if only git can answer it, or if
// this feature is switched off; `git upload-pack` then answers.
//
// Reads objects on the `git` pool, up to the limits. It holds a snapshot and no permit for a
// process. The work is small, so it is not cancelled when the client disconnects.
Awaitable<std::optional<std::string>> AnswerInProcess(const Services& services,
                                                      cluster::Repository& repository,
                                                      std::string_view arguments);

}  // namespace quorate::service
