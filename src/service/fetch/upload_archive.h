// Answers `git archive --remote` with a `git upload-archive`, on a view without the hidden references.
//
// Runs on the strand of the channel.
#pragma once

#include "base/result.h"
#include "service/channel.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Needs the rights of a fetch. After an error the answer is missing or incomplete.
// Sets `refused` if the answer tells the client of a failure.
Awaitable<Status> RunUploadArchive(const Services& services, const RequestContext& context,
                                   RepositoryHandle repository, Channel& channel, bool& refused);

}  // namespace quorate::service
