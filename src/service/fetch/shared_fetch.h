// Fetches whose answer several clients can share (pack_cache.h).
//
// The answer depends on the references, the configuration, the protocol version and the request.
// A view has what matters of the first two (fetch_views.h) and never changes, so its path is part of the key. Requests that name
// objects of the client (`have`) are not shared: they are mostly small, and hardly two are alike.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "git/protocol/protocol.h"
#include "service/fetch/pack_spool.h"
#include "service/fetch/upload_pack_process.h"
#include "service/services.h"

namespace quorate::service {

// Returns the part of the key that depends on the complete request `body`. It is the same for
// clients of different versions. Nullopt if the answer is not shared.
std::optional<std::string> SharedFetchKey(git::ProtocolVersion version, std::string_view body);

struct SharedFetch {
  RepositoryHandle repository;
  UploadPackProcess::View view;
  git::ProtocolVersion version;
  std::string body;
};

// Starts to answer `fetch` into `spool`, beside the calling coroutine and independently of its
// client. It waits for a permit first. The server stops only after it has ended, which is soon after
// the last reader has left.
Awaitable<void> StartSharedFetch(const Services& services, SharedFetch fetch,
                                 std::shared_ptr<PackSpool> spool);

}  // namespace quorate::service
