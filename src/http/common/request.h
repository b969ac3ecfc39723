// Request: what the handler of a route gets. Its caller is identified and authorized by then.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/rules/hidden_refs.h"
#include "http/common/frontend.h"
#include "http/common/json_answers.h"
#include "service/authorize.h"
#include "service/read_repository.h"
#include "service/request_context.h"

namespace quorate::http {

// The client of a route of Git LFS (lfs/lfs_caller.h).
struct LfsClient {
  service::Action action = service::Action::kRead;  // Of the route.
  std::string repository{};                         // As the client calls it.
  std::string url{};                                // Of its links. Ends with "/info/lfs".
  std::string record{};     // The Caller::record that its links stand for; empty: none.
  std::string operation{};  // The only one that its credential allows; empty: both.
};

// A piece of a list that is in the order of partitions.
struct PageQuery {
  PartitionId after;
  std::size_t limit = 0;
};

struct Request {
  const Frontend& frontend;
  const service::Services& services;
  service::RequestContext context{};

  std::string name{};                    // Of the repository; empty if the route has none.
  std::vector<std::string> arguments{};  // The other parameters of the path, decoded.
  std::string_view query{};
  std::string_view host{};  // The header Host.
  std::string body{};
  std::string
      former_name{};  // If the route runs at a replica, and the client has used one in place of `name`.
  LfsClient lfs{};
  std::optional<std::chrono::seconds> stale_age{};  // stale_answers.h

  service::RepositoryHandle repository{};         // If the route runs at a replica.
  std::optional<service::RepositoryView> view{};  // With Runs::kAtCurrentReplica.

  cluster::Node& node() const { return services.deps.node; }
  env::StrandPool& status_pool() const {
    return frontend.deps.status != nullptr ? *frontend.deps.status : services.deps.git;
  }
  // Whether the caller may do more than its route requires.
  bool Allows(service::Action action, std::string_view scope) const {
    return service::IsAuthorized(node().access(), context, action, scope);
  }
  // Whether a pull mirror fills the repository. Every reader may know that.
  bool IsMirror() const;
  // The references that the answer must not name. Blocks.
  Result<git::HiddenRefs> HiddenRefsIn(const service::RepositoryView& read) const;
  // Returns a number of the query, or `fallback` if it is missing.
  Result<std::uint64_t> QueryNumber(std::string_view key, std::uint64_t fallback, std::uint64_t min,
                                    std::uint64_t max) const;
  // Returns `fallback` if the parameter is missing or empty. Refuses all values but "true" and "false".
  Result<bool> QueryFlag(std::string_view key, bool fallback = false) const;
  // The parameters `after` and `limit`. Returns nothing without both: the caller wants the whole list.
  Result<std::optional<PageQuery>> QueryPage() const;
};

}  // namespace quorate::http
