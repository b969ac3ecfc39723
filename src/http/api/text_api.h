// The routes that decode, render and search the text of files (docs/openapi.yaml).
#pragma once

#include "http/api/browser.h"

namespace quorate::http {

Status ShowText(Browser& browser);
Status ShowMarkdown(Browser& browser);
Status ShowSearch(Browser& browser);

}  // namespace quorate::http
