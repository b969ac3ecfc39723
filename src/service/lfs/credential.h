// The signed credential of Git LFS. It stands for a token or an SSH key, in one repository and for one operation.
//
// Nothing is stored for it: every node checks the signature with the cluster's key (access::kSigningKey), which the
// first use creates. It ends after a day, and with its token or key. docs/formats/access.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "access/access_table.h"
#include "base/result.h"
#include "net/asio.h"
#include "service/services.h"

namespace quorate::service {

struct LfsPermit {
  std::string repository;
  std::string operation;  // "download" or "upload"
  std::string record;     // access::Caller::record
  std::int64_t expires_unix = 0;
};

// When a credential ends that is made for the caller now. A credential never yields one that lasts longer.
std::int64_t LfsExpiryFor(const Services& services, const access::Caller& caller);

// kUnavailable: there is no key yet, and the cluster has no majority. kUnauthenticated: the record is gone.
Awaitable<Result<std::string>> SignLfsPermit(const Services& services, LfsPermit permit);

// Whether a token has the form of such a credential.
bool IsLfsCredential(std::string_view token);

struct PermittedCaller {
  access::Caller caller;  // It may only read if the operation is "download".
  LfsPermit permit;
};

// Fails like Authenticate(). The caller compares the repository and the operation with its request.
Awaitable<Result<PermittedCaller>> AuthenticateLfs(const Services& services, std::string credential,
                                                   bool may_be_stale = false);

}  // namespace quorate::service
