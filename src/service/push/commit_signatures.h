// Verifies the signature of a commit for `pushRule.signed = verified`, with the SSH keys that the users have now.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "access/access_table.h"
#include "base/result.h"
#include "git/rules/ref_protection.h"

namespace quorate::service {

struct Signers {
  const access::AccessTable* table = nullptr;  // Null: no key is known.
  // Whether the pushing user is among these. Null: no user pushes, as with a mirror.
  std::function<bool(const git::RefProtection::Holders&)> is_pusher_among{};
};

// Returns "" if a key of the pushing user or of one of `listed` has signed the commit, and otherwise what is wrong.
// `commit` is the content of a commit with a signature header. kUnavailable: this node's keys may be out of date.
Result<std::string> FaultOfSignature(const Signers& signers,
                                     const git::RefProtection::Holders& listed,
                                     std::string_view commit);

}  // namespace quorate::service
