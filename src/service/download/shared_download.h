// Equal downloads share one answer through the PackCache, as equal clones do.
//
// The first request starts a fiber that fills the spool. That fiber belongs to no client: it runs
// ahead of slow readers as far as the spool allows, and ends soon after the last one has left.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "service/download/download_source.h"

namespace quorate::service {

// Writes the bytes of a download. It may outlive the request, so it owns all that it uses.
using DownloadWriter = std::function<Status(const DownloadSource&, const query::Sink&)>;

// Passes the bytes of `write` to `sink`, from the cache if possible. `key` and the repository's
// objects must determine those bytes. Fails like `write`.
Status ShareDownload(const DownloadSource& source, const std::string& key,
                     const DownloadWriter& write, const query::Sink& sink);

}  // namespace quorate::service
