// A receiver's redirect is a failure, because following it would send the event and its secrets to another URL.
#pragma once

#include <string>
#include <utility>

#include "access/records.h"
#include "base/result.h"

namespace quorate::hooks {

// The detail of such an error. Its message lacks the URL, whose path may be as secret as the webhook's own.
struct RedirectDetail final : ErrorDetail {
  explicit RedirectDetail(std::string to) : url(std::move(to)) {}

  std::string url;  // As http_client::PublicUrl() returns it.
};

// Names `url` and the fields that adopt it. Only for callers that may see the webhook's own URL.
// `is_administrator` is as for CheckAuthorizationMayMove().
std::string AdviseOnRedirect(const access::Webhook& webhook, const std::string& url,
                             bool is_administrator);

}  // namespace quorate::hooks
