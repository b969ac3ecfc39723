// Renders the answers about references: info/refs in every protocol version, v2's ls-refs, and the list
// of annotated tags.
//
// Every answer is rendered from one snapshot and goes through RefCache. Answers also depend on the
// repository's configuration, so a change of it changes the ref version.
//
// Safe from any thread. The coroutines read everything that was committed before the call, and fail like
// ReadRepository(). The other functions block, because they read the snapshot.
#pragma once

#include <string>

#include "base/result.h"
#include "git/protocol/fetch_request.h"
#include "git/protocol/protocol.h"
#include "objects/fetch_answer.h"
#include "service/fetch/ref_cache.h"
#include "service/read_repository.h"
#include "service/services.h"

namespace quorate::service {

// Returns the answer to info/refs: references in v0 and v1, capabilities in v2. With `may_compress`, a
// long answer is compressed. The capabilities may lack a change of the settings that is not known here yet.
Awaitable<Result<ListingReader>> ReadAdvertisement(const Services& services,
                                                   cluster::Repository& repository,
                                                   git::Service service,
                                                   git::ProtocolVersion version, bool may_compress);
Result<RefCache::Answer> RenderAdvertisement(const Services& services,
                                             const cluster::Repository& repository,
                                             const RepositoryView& view, git::Service service,
                                             git::ProtocolVersion version);

// Returns the answer to info/refs for a repository that a push will create.
std::string RenderEmptyAdvertisement(git::ProtocolVersion version);

Awaitable<Result<ListingReader>> ReadLsRefs(const Services& services,
                                            cluster::Repository& repository,
                                            const git::LsRefsRequest& request);

// Lists the annotated tags below refs/tags/, also hidden ones, for VisitTags().
Result<RefCache::Answer> RenderTags(const Services& services, const cluster::Repository& repository,
                                    const RepositoryView& view);
void VisitTags(git::ObjectFormat format, const RefListing& tags, const objects::VisitTag& visit);

}  // namespace quorate::service
