// Starts and ends the sessions of browsers (docs/using/sign_in.md).
//
// Each call commits to the meta partition and tells the other nodes, so it blocks and needs a majority.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/people.h"
#include "base/result.h"
#include "service/services.h"

namespace quorate::service {

struct NewSession {
  std::string secret;
  std::string user;
  std::chrono::seconds lifetime;
  std::int64_t expires_unix = 0;
};

// `token` has authenticated `caller`. kInvalidArgument: it is empty, so that a session cannot renew itself.
Result<NewSession> SignInWithToken(const Services& services, const access::Caller& caller,
                                   std::string_view token);

// Also updates the person's user and groups. Fails like access::StagePerson(), and with
// kPermissionDenied if the person is not allowed.
Result<NewSession> SignInPerson(const Services& services, const access::Person& person,
                                std::chrono::seconds lifetime);

// Returns the nodes that could not be told. Ok, too, if there is no such session.
Result<std::vector<NodeId>> SignOut(const Services& services, std::string_view secret);

}  // namespace quorate::service
