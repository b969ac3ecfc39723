// Keeps the writers of a new fork from its inherited objects: the objects of its origin that its references do not reach.
//
// A write can name one as a new value, a parent or the base of a delta, and would then keep it in the fork. So writes
// wait until housekeeping has removed the inherited objects, unless the caller could fetch them from the origin.
#pragma once

#include "base/result.h"
#include "net/asio.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Returns when this replica has no inherited objects. kUnavailable: after a time that grows with its size, or it closes.
Awaitable<Status> AwaitNoInheritedObjects(const Services& services,
                                          cluster::Repository& repository);

// Call one of these before a write looks at objects. The second fails instead of waiting, and blocks.
Awaitable<Status> AwaitForkIsWritable(const Services& services, const RequestContext& context,
                                      cluster::Repository& repository);
Status CheckForkIsWritable(const Services& services, const RequestContext& context,
                           cluster::Repository& repository);

}  // namespace quorate::service
