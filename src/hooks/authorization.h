// The rules for the `Authorization` header of a webhook. Pure. No message quotes its value.
#pragma once

#include <string>

#include "access/records.h"
#include "base/result.h"

namespace quorate::hooks {

// kInvalidArgument: the value does not fit into a header, or the URL has a credential too.
Status CheckAuthorization(const access::Webhook& webhook);

// Whether the stored header may go to the webhook's new URL. It never goes to another server, and only an
// administrator of the whole server may send it to another path.
Status CheckAuthorizationMayMove(const access::Webhook& former, const std::string& url,
                                 bool is_administrator);

}  // namespace quorate::hooks
