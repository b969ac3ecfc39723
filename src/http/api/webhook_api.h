// Webhooks (docs/operating/api.md).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListWebhooks(Request& request);
Result<Json> ShowWebhookStates(Request& request);
Result<Json> PostWebhook(Request& request);
Result<Json> DeleteWebhook(Request& request);
Result<Json> PostRedelivery(Request& request);

}  // namespace quorate::http
