// Answers fetches without a child process (docs/decisions/0005).
//
// A small answer takes one task on a pool and no permit. A larger one waits for a permit, is planned
// again within the memory of that permit, and is streamed with one task for each piece.
#pragma once

#include <cstdint>
#include <optional>

#include "git/protocol/fetch_arguments.h"
#include "net/asio.h"
#include "service/admission/admission.h"
#include "service/channel.h"
#include "service/services.h"

namespace quorate::service {

// Of WorkClass::kFetchStream.
struct FetchPermit {
  Admission::Grant grant;
  std::uint64_t plan_bytes = 0;     // The part of its memory for the answer,
  std::uint64_t request_bytes = 0;  // and that for the request.
};

// Returns nullopt if nothing was sent and `git upload-pack` must answer: the fetch exceeds the limits, Git has the
// better message for what is wrong with it, or this feature is switched off. Otherwise returns like RunFetch().
// If the caller has a `permit`, the fetch uses it, or returns it before it waits for a larger one.
// REQUIRES: the request was read to its end.
Awaitable<std::optional<Status>> AnswerInProcess(const Services& services,
                                                 cluster::Repository& repository,
                                                 const git::FetchArguments& arguments,
                                                 Channel& channel, FetchPermit* permit);

}  // namespace quorate::service
