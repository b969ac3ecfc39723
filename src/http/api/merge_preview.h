// The route that shows what a merge would do, and changes nothing (docs/openapi.yaml).
#pragma once

#include "http/api/browser.h"

namespace quorate::http {

Status ShowMergePreview(Browser& browser);

}  // namespace quorate::http
