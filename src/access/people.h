// What a sign-in through an OpenID Connect provider does to users and groups.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "txn/transaction_manager.h"

namespace quorate::access {

// Which existing user with the person's name may be bound to the person. Never a robot.
enum class Adoption : std::uint8_t { kNone, kUnlessAdministrator, kAny };

// What the provider reports, in this server's terms. All names come from ParseName().
struct Person {
  std::string issuer{};
  std::string subject{};
  // Some providers give each client other subjects.
  std::string client_id{};
  std::string name{};  // Counts only at the first sign-in.
  Adoption adoption = Adoption::kNone;
  bool is_allowed = true;
  bool may_get_new_user = true;  // Otherwise the person must have a user, or adopt one.
  bool may_be_suspended = true;  // False: the cluster version does not allow to record that.
  std::set<std::string> groups{};
  std::set<std::string> mapped_groups{};  // All groups about which the provider decides.
};

struct StagedPerson {
  std::string user{};  // Empty: the person is not allowed, and has no user.
  std::int64_t created_unix_micros = 0;
  std::vector<std::string> changes{};  // For the log.
};

// Finds, adopts or creates the person's user, and sets its memberships. A person who is not allowed gets no user,
// loses all sessions, and is suspended until the next sign-in that is allowed.
//   kPermissionDenied  the server has no users yet, or the person may not get a new one
//   kAlreadyExists     the name of the person or of a group is taken
Result<StagedPerson> StagePerson(txn::Transaction& transaction, const Person& person,
                                 std::int64_t now_unix_micros);

}  // namespace quorate::access
