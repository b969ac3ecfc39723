// Finds out who makes a request, and refuses what the caller may not do.
//
// Every request passes here before anything is looked up. What a caller may do is decided by
// access::AccessTable alone.
//
//   no credential, and it needs one   401: Git and browsers then ask for it
//   a credential that does not count  401, also for what everybody may read: Git then forgets it
//   a repository that may not be read 404, like one that does not exist
//   anything else                     403; a push gets a report
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "access/names.h"
#include "http/internal/services.h"

namespace quorate::http {

// To whom the answer goes: text and Basic for Git, JSON and Bearer for the API.
enum class Surface : std::uint8_t { kGit, kApi };

// Sets Exchange::caller(). Returns false if it has refused the request instead. `repository` is the
// one that the request concerns, or empty.
Awaitable<bool> Identify(const Services& services, Exchange& exchange, Surface surface,
                         std::string repository);

struct Refusal {
  unsigned status;
  std::string message;
};
Refusal NeedsCredential();
// Why the caller may not use the repository on this level. REQUIRES: Identify() returned true.
std::optional<Refusal> WhyNot(const Services& services, const Exchange& exchange,
                              std::string_view repository, access::Level level);
// The same for what concerns the whole server.
std::optional<Refusal> WhyNotAdministrator(const Services& services, const Exchange& exchange);
// The same for changes that outlive the identity token of a job: what a job sets up must end with it.
std::optional<Refusal> WhyNotLasting(const Exchange& exchange);
Awaitable<void> Refuse(Exchange& exchange, Surface surface, Refusal refusal);

// A line for side band 2 if the caller's token expires soon; else empty.
std::string ExpiryWarning(const Services& services, const Exchange& exchange);

// The token in an Authorization header: the password of Basic, or its user name if the password is
// empty or says "x-oauth-basic", or that of Bearer. Nothing: it is neither.
std::optional<std::string> TokenIn(std::string_view authorization);

}  // namespace quorate::http
