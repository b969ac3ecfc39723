// The routes that read references, folders, files and history (docs/openapi.yaml).
#pragma once

#include "http/api/browser.h"

namespace quorate::http {

Status ShowRefs(Browser& browser);
Status ShowTree(Browser& browser);
Status ShowCommits(Browser& browser);
Status ShowDiff(Browser& browser);
Status ShowBlame(Browser& browser);

// Makes a Route::Streaming of one of them.
template <Browser::Handler kHandler>
Awaitable<Status> Browse(Request& request, Exchange& exchange) {
  return Browser::Run(request, exchange, kHandler);
}

}  // namespace quorate::http
