// Rpc: a row of the table of RPCs, and what its handler gets. A handler validates and translates; it has no logic of Git.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "gitlab/backend.h"
#include "gitlab/errors.h"
#include "gitlab/exchange.h"
#include "gitlab/internal/gitaly.h"
#include "grpc/client_pool.h"
#include "service/read/repository_reader.h"
#include "service/read/worker.h"
#include "service/request_context.h"
#include "service/retry_policy.h"

namespace quorate::gitlab {

// A call whose token is checked, at a node that can serve it.
struct Request {
  Backend& backend;
  Exchange& exchange;
  grpc::ClientPool& others;  // Belongs to the strand of the call.
  service::RequestContext caller;
  std::string_view message{};  // The first one. Valid until the next is read.
  std::string name{};          // Of the repository.
  service::RepositoryHandle repository{};
  service::ReadOptions read{};
};

// What a handler that blocks works with. It runs as a fiber.
class Context {
 public:
  Context(Request& request, service::Worker& worker, service::RepositoryReader* reader)
      : request_(request), worker_(worker), reader_(reader) {}

  Request& request() { return request_; }
  service::Worker& worker() { return worker_; }
  cluster::Node& node() { return worker_.services().deps.node; }
  // REQUIRES: the RPC reads a repository.
  query::Repo& repo() { return reader_->repo(); }

  // Pauses while the client lags behind.
  Status Send(const google::protobuf::MessageLite& message);
  // Passes on what Send() has gathered. A handler that fails drops it otherwise.
  Status Flush();
  // The next message of the client. Returns false after the last one.
  Result<bool> Receive(google::protobuf::MessageLite& message);
  // What Send() has not passed on yet.
  std::string TakeUnsent() { return std::exchange(unsent_, {}); }

 private:
  Request& request_;
  service::Worker& worker_;
  service::RepositoryReader* const reader_;
  std::string unsent_;
};

Status Parse(std::string_view bytes, google::protobuf::MessageLite& message);

struct Rpc {
  enum class Needs : std::uint8_t {
    // With the first two, the handler has the call passed on by returning the cluster::NoLocalReplica of Request::name.
    kNothing,
    kName,      // Field 1 names a repository, which need not exist or have a replica here.
    kReplica,   // A node without one passes the call on.
    kRead,      // The same, and the handler gets a snapshot.
    kReadById,  // The same with service::ReadOptions::may_skip_barrier.
  };
  using Effect = service::Effect;
  using Blocking = Status (*)(Context&);
  using Streaming = Awaitable<Status> (*)(Request&);  // Runs on the strand.

  std::string_view name;  // "Service/Method"
  Needs needs;
  std::variant<Blocking, Streaming> handler;
  Effect effect = Effect::kReads;

  bool has_sidechannel() const { return name.ends_with("WithSidechannel"); }
};

// Makes a Rpc::Blocking of `Status Handle(Context&, const SomeRequest&)`.
template <class Message>
Status CallWithRequest(Context& context, Status (*handle)(Context&, const Message&)) {
  Message request;
  QUORATE_TRY(Parse(context.request().message, request));
  return handle(context, request);
}
template <auto kHandle>
Status Typed(Context& context) {
  return CallWithRequest(context, kHandle);
}

// The parts of the table, one for each file of handlers.
std::vector<Rpc> BlobRpcs();
std::vector<Rpc> BranchWriteRpcs();
std::vector<Rpc> BundleRpcs();
std::vector<Rpc> CleanupRpcs();
std::vector<Rpc> CommitRpcs();
std::vector<Rpc> CommitWriteRpcs();
std::vector<Rpc> ConflictRpcs();
std::vector<Rpc> CustomHookRpcs();
std::vector<Rpc> DiffRpcs();
std::vector<Rpc> FetchRpcs();
std::vector<Rpc> FileRpcs();
std::vector<Rpc> ForkRpcs();
std::vector<Rpc> HistoryRpcs();
std::vector<Rpc> MergeRpcs();
std::vector<Rpc> MoveRpcs();
std::vector<Rpc> PatchRpcs();
std::vector<Rpc> PoolRpcs();
std::vector<Rpc> PushRpcs();
std::vector<Rpc> RangeDiffRpcs();
std::vector<Rpc> RefRpcs();
std::vector<Rpc> RefWriteRpcs();
std::vector<Rpc> RemoteRpcs();
std::vector<Rpc> ReplayRpcs();
std::vector<Rpc> RepositoryRpcs();
std::vector<Rpc> ServerRpcs();
std::vector<Rpc> TagRpcs();
std::vector<Rpc> TagWriteRpcs();
std::vector<Rpc> TreeRpcs();
std::vector<Rpc> HousekeepingRpcs();

// `method` is "/gitaly.Service/Method". Null: it is not served.
const Rpc* FindRpc(std::string_view method);

}  // namespace quorate::gitlab
