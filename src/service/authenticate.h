// Turns the credential that a protocol has found into a caller.
#pragma once

#include <cstdint>
#include <string>

#include "access/access_table.h"
#include "base/result.h"
#include "net/asio.h"
#include "service/services.h"

namespace quorate::service {

struct Credential {
  enum class Kind : std::uint8_t {
    kNone,
    kToken,         // Of this server, or the identity token of a job.
    kSession,       // The secret in a browser's cookie.
    kSshKey,        // The SHA-256 of a key that sshd has checked, in hexadecimal.
    kTrustedName,   // A user whom a trusted proxy has authenticated.
    kLocalAccount,  // An account on the administrator's socket.
  };
  Kind kind = Kind::kNone;
  std::string value{};
  bool from_this_machine = false;  // Matters only while there is no user.
  // The request watches or recovers the cluster. Without users, that must work without a majority.
  bool is_for_recovery = false;
  // The request only reads the metrics or the status. The last known tokens count for it, however old they are.
  bool is_for_monitoring = false;
  bool may_be_stale = false;  // As in RequestContext.
};

//   kUnauthenticated  the credential does not count
//   kPermissionDenied the user is suspended, or a server without users does not serve this client
//   kUnavailable      this node cannot confirm that it knows the current users, or lacks an issuer's keys
Awaitable<Result<access::Caller>> Authenticate(const Services& services,
                                               const Credential& credential);

// Lines for the person who pushes if the caller's token or key expires soon; else empty.
std::string ExpiryWarning(const Services& services, const access::Caller& caller);

}  // namespace quorate::service
