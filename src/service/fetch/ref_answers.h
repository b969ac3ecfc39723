// Renders the answers about references: info/refs in every protocol version, and v2's ls-refs. Also
// renders the view that `git upload-pack` reads.
//
// Every answer is rendered from one snapshot and goes through RefCache or ViewCache. Answers also
// depend on the repository's configuration, so a change of it changes the ref version.
//
// Safe from any thread. The Render functions block, because they read the snapshot.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "git/fetch_request.h"
#include "git/protocol.h"
#include "service/fetch/ref_cache.h"
#include "service/fetch/view_cache.h"
#include "service/read_repository.h"
#include "service/services.h"

namespace quorate::service {

// Returns the answer to info/refs: references in v0 and v1, capabilities in v2.
Result<RefCache::Answer> RenderAdvertisement(const Services& services,
                                             const cluster::Repository& repository,
                                             const RepositoryView& view, git::Service service,
                                             git::ProtocolVersion version);

// Returns the answer to info/refs for a repository that a push will create.
std::string RenderEmptyAdvertisement(git::ObjectFormat format, git::ProtocolVersion version);

Result<RefCache::Answer> RenderLsRefs(const Services& services,
                                      const cluster::Repository& repository,
                                      const RepositoryView& view,
                                      const git::LsRefsRequest& request);

// Return the same answers from the cache, if they are known to be current, else null. They do not
// block.
RefCache::Answer FindAdvertisement(const Services& services, cluster::Repository& repository,
                                   git::Service service, git::ProtocolVersion version);
RefCache::Answer FindLsRefs(const Services& services, cluster::Repository& repository,
                            const git::LsRefsRequest& request);

Result<std::shared_ptr<const ViewCache::View>> RenderView(const Services& services,
                                                          cluster::Repository& repository,
                                                          const RepositoryView& view);

}  // namespace quorate::service
