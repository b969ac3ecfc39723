// The `basic` transfers of Git LFS: the bytes of one file, at the link that a batch has returned.
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "net/asio.h"

namespace quorate::http {

// Obeys `Range`.
Awaitable<Status> ServeLfsDownload(Request& request, Exchange& exchange);
// Never answers 422: git-lfs would end with success, and without the file.
Awaitable<Status> ServeLfsUpload(Request& request, Exchange& exchange);

}  // namespace quorate::http
