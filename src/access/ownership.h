// What becomes of the webhooks and mirrors of a deleted user.
//
// They keep the user's name in a form that no user can have, so a later user of that name does not own them. Webhooks and
// push mirrors send nothing until a user adopts them, and keep their positions meanwhile.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/mirrors.h"
#include "access/records.h"
#include "base/result.h"
#include "txn/transaction.h"

namespace quorate::access {

// Records that the owner was deleted. REQUIRES: a user owns it.
void Disown(Webhook& webhook);
void Disown(Mirror& mirror);
// Disowns all webhooks and mirrors of `user`.
Status StageDisowning(txn::Transaction& transaction, std::string_view user);

// For Webhook::owner and Mirror::added_by. Each returns the name of a user: one that exists, or one that was deleted.
std::optional<std::string> FindPresentOwner(std::string_view owner);
std::optional<std::string> FindDeletedOwner(std::string_view owner);

// Whether it sends nothing until a user adopts it.
bool AwaitsAdoption(const Webhook& webhook);
bool AwaitsAdoption(const Mirror& mirror);

}  // namespace quorate::access
