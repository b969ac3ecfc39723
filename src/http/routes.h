// The table of all routes. Each row names what its caller must be allowed to do, so no handler can
// forget to ask (dispatch.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <variant>

#include "http/api/job.h"
#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "service/authorize.h"

namespace quorate::http {

enum class Runs : std::uint8_t {
  kHere,
  kAnywhere,         // Here, unless cluster::Membership::CheckDisksServe() refers to another node.
  kWithoutMajority,  // Here, and also while commands that wait for a lost majority take all their threads.
  kAtReplica,         // A node without a replica of the repository passes the request on.
  kAtCurrentReplica,  // The same, and the handler gets a view with all that was committed before.
  kAtReplicaOrNew,    // Like kAtReplica, but the repository is null if a push would create it.
};

struct Route {
  // The first two run on a pool and may block. The others run on the connection's strand.
  using Command = Result<Json> (*)(Request& request);
  using BeginJob = Result<Job> (*)(Request& request);
  using Streaming = Awaitable<void> (*)(Request& request, Exchange& exchange);
  // Returns an error instead of sending it, so that another replica may serve the request.
  using Serving = Awaitable<Status> (*)(Request& request, Exchange& exchange);

  std::string_view method;
  // `{repository}`, `{variable}` and `{webhook}` may contain slashes. Other parameters are one segment.
  std::string_view path;
  // The scope is `{repository}`, or `{user}` for credentials. If the action needs one that only the
  // body has, the route admits every user, and the operation authorizes.
  service::Action action;
  Runs runs;
  std::variant<Command, BeginJob, Streaming, Serving> handler;
  std::size_t body_bytes_max = 0;  // Of a JSON body; 0: none is read.
  unsigned status = 200;           // Of a command that succeeds.
  // The names of the query parameters that `path` does not show, separated by spaces. A route below /api refuses all
  // others, unless this is kAnyParameter.
  std::string_view parameters{};
};

inline constexpr std::string_view kAnyParameter = "*";

// The first row whose path fits a request decides which resource is meant.
std::span<const Route> Routes();

}  // namespace quorate::http
