// Answers fetches without a child process: shallow ones, and those of a client that lacks a part of the history.
//
// A small answer takes one task on the `git` pool and no permit. A larger one waits for a permit, is planned
// again with higher limits, and is streamed with one task for each piece.
#pragma once

#include <optional>

#include "git/protocol/fetch_arguments.h"
#include "net/asio.h"
#include "service/channel.h"
#include "service/services.h"

namespace quorate::service {

// Returns nullopt if nothing was sent and `git upload-pack` must answer: the fetch exceeds the limits, Git has the
// better message for what is wrong with it, or this feature is switched off. Otherwise returns like RunFetch().
// REQUIRES: the request was read to its end.
Awaitable<std::optional<Status>> AnswerInProcess(const Services& services,
                                                 cluster::Repository& repository,
                                                 const git::FetchArguments& arguments,
                                                 Channel& channel);

}  // namespace quorate::service
