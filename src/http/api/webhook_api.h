// Webhooks (docs/openapi.yaml).
#pragma once

#include "http/common/json_request.h"
#include "http/common/request.h"

namespace quorate::http {

Result<Json> ListWebhooks(Request& request);
Result<Json> ShowWebhookStates(Request& request);
Result<Json> PostWebhook(Request& request);
Result<Json> PatchWebhook(Request& request);
Result<Json> DeleteWebhook(Request& request);
Result<Json> PostRedelivery(Request& request);

Result<Json> PostSkip(Request& request);

// Reads the member "on_refusal", which scripts have, too.
Result<bool> SkipsRefused(const JsonRequest& json);

}  // namespace quorate::http
