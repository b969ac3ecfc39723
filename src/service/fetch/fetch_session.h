// The path of every fetch, whatever protocol brought it. The server itself answers advertisements,
// `ls-refs` and most fetches (in_process_fetch.h). For every other fetch it runs `git upload-pack` on a view (view_cache.h).
//
// Runs on the strand of the channel. Work that may block runs on the `git` pool.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "git/protocol/protocol.h"
#include "service/channel.h"
#include "service/fetch/ref_listing.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Returns the references and capabilities that precede a fetch or a push. If `repository` is null,
// they are those of the empty repository `name` that a push would create. With `may_compress`, a long answer is in gzip. Fails like Authorize() and
// ReadRepository().
Awaitable<Result<ListingReader>> Advertise(const Services& services, const RequestContext& context,
                                           std::string_view name,
                                           const RepositoryHandle& repository,
                                           git::Service git_service, git::ProtocolVersion version,
                                           bool may_compress = false);

// For the access log.
struct FetchNotes {
  std::string session;      // The client's session id, sanitised.
  std::string answered_by;  // "memory", "process" or "cache"; empty if no objects were asked for.
  bool refused = false;     // The answer is an error of Git's protocol.
};

// Answers one request of Git's stateless protocol. What Git can show to its user goes into the
// answer as an ERR packet. After another error the answer is missing or incomplete.
Awaitable<Status> RunFetch(const Services& services, const RequestContext& context,
                           RepositoryHandle repository, git::ProtocolVersion version,
                           Channel& channel, FetchNotes& notes);

}  // namespace quorate::service
