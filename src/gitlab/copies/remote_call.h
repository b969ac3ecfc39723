// RemoteCall: a call that a handler makes to another node, or to the server of another storage.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "gitlab/internal/rpc.h"
#include "grpc/call.h"
#include "grpc/client_pool.h"
#include "query/common/repo.h"

namespace quorate::gitlab {

struct RemoteServer {
  std::string name{};  // For messages.
  grpc::Endpoint endpoint{};
  std::string token{};
  std::function<void()> on_lost = [] {};
};

// Belongs to the worker of `context`, and pauses it. It ends when the call of `context` is cancelled.
//   kNotFound, kResourceExhausted   the server has said so
//   kUnavailable                    the same, or it cannot be reached
//   kInternal                       any other status
class RemoteCall {
 public:
  // Sends the only request. `rpc` is "Service/Method". All references outlive it.
  RemoteCall(Context& context, const RemoteServer& server, std::string_view rpc,
             const google::protobuf::MessageLite& request);
  ~RemoteCall();
  RemoteCall(const RemoteCall&) = delete;
  RemoteCall& operator=(const RemoteCall&) = delete;

  // Returns false after the last answer of a call that has succeeded.
  Result<bool> Receive(google::protobuf::MessageLite& answer);
  // For a call with one answer.
  Status ReceiveOnly(google::protobuf::MessageLite& answer);
  // For an RPC with a sidechannel: sends all of `input`, and then passes on what arrives.
  Status UseSidechannel(std::string_view input, const query::Sink& output);

 private:
  template <class T>
  T Await(const std::function<Awaitable<T>()>& step);
  grpc::Metadata MakeMetadata(bool has_sidechannel) const;
  Status Outcome();

  Context& context_;
  const RemoteServer& server_;
  const std::string_view rpc_;
  // These belong to the strand of the call.
  asio::any_io_executor strand_;
  std::shared_ptr<grpc::Call> call_;
};

// The server that the metadata `gitaly-servers` names for a storage. INVALID_ARGUMENT: it names none, or an address of
// an unknown form.
Result<RemoteServer> ForeignServer(std::string_view metadata, const std::string& storage);

}  // namespace quorate::gitlab
