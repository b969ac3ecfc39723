// The path of every change of users, groups, grants, tokens, keys, webhooks and scripts.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "access/access_changes.h"
#include "base/result.h"
#include "service/authorize.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

struct AccessChange {
  Action action;
  std::string scope{};
  std::string what;  // For people: "revoke token ci of bob". Never has a secret.
};

// Authorizes the caller, and again inside the transaction of `make`, so that a right which is taken
// away meanwhile counts. Then waits until the other nodes know of the change, because one that lacks a
// new token would answer 401, and Git would forget the token. Returns the nodes that could not be
// reached. Blocks.
Result<std::vector<NodeId>> ChangeAccess(const Services& services, const RequestContext& context,
                                         const AccessChange& change,
                                         const std::function<Status(access::AccessChanges&)>& make);

// Writes the event "access changed", unless `made` says that nothing was done.
void LogAccessChange(const Services& services, const std::string& by, const std::string& what,
                     const Status& made);

}  // namespace quorate::service
