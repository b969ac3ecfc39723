// Which requests a node answers without a majority, and the header that marks those answers.
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// Whether a request with this action only reads. An LFS batch counts, and must refuse uploads itself.
bool MayBeStale(const RequestHead& head, service::Action action);

// Calls service::AllowStaleRead(), and sets the header and Request::stale_age.
void AllowStaleAnswer(Request& request, Exchange& exchange, service::RepositoryHandle& repository);

}  // namespace quorate::http
