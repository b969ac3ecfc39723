// Maps error codes to HTTP status codes. A status 4xx or 503 promises that nothing was done.
#pragma once

#include "base/result.h"

namespace quorate::http {

struct HttpError {
  unsigned status;
  int retry_after_seconds;  // 0: no Retry-After header.
};

HttpError HttpErrorOf(Code code);
// The same, but 413 for an exceeded quota, where a retry does not help.
HttpError HttpErrorOf(const Error& error);

}  // namespace quorate::http
