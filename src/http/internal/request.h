// Request: what the handler of a route gets. Its caller is identified and authorized by then.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http/internal/authorize.h"
#include "http/internal/frontend.h"
#include "http/internal/json_answers.h"
#include "http/internal/read_repository.h"
#include "http/internal/request_context.h"

namespace quorate::http {

struct Request {
  const Frontend& frontend;
  const Services& services;
  RequestContext context{};

  std::string name{};                    // Of the repository; empty if the route has none.
  std::vector<std::string> arguments{};  // The other parameters of the path, decoded.
  std::string_view query{};
  std::string body{};

  RepositoryHandle repository{};         // Unless the route has Runs::kHere.
  std::optional<RepositoryView> view{};  // With Runs::kAtCurrentReplica.

  cluster::Node& node() const { return services.deps.node; }
  // Whether the caller may do more than its route requires.
  bool Allows(Action action, std::string_view scope) const {
    return Authorize(node().access(), context, action, scope).has_value();
  }
  // Returns a number of the query, or `fallback` if it is missing.
  Result<std::uint64_t> QueryNumber(std::string_view key, std::uint64_t fallback, std::uint64_t min,
                                    std::uint64_t max) const;
};

}  // namespace quorate::http
