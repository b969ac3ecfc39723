// RequestContext: what every operation knows of the request that it serves, whatever its protocol.
#pragma once

#include <optional>
#include <string>

#include "access/access_table.h"
#include "access/events.h"

namespace quorate::service {

struct RequestContext {
  access::Caller caller{};
  // How the history names the caller: "ann/laptop", an account, or the client's address.
  std::string actor{};
  // The id that the client gave its transaction, unchecked; empty: none.
  std::string named_transaction{};
  // The id that the node which passed the request on gave it, as 16 raw bytes.
  std::optional<std::string> forwarded_transaction{};
  // A node that was lost may have committed the request. Then no failure means that nothing was done.
  bool may_be_committed = false;
  // The request has shown GitLab's token, which opens the storages and nothing else.
  bool is_gitlab = false;
  // The request only reads, and its protocol marks an answer that is given without a majority.
  bool may_be_stale = false;
  // The request is a push for which CreateUnasked() has created the repository.
  bool has_created = false;
  // For a write: the URL of this server in the client's LFS links, without a final slash. Empty: unknown.
  std::string server_url{};
  std::string request_id{};

  access::Author author() const {
    return {.actor = caller.user.empty() ? actor : caller.user,
            .credential = caller.credential,
            .request = request_id};
  }
};

}  // namespace quorate::service
