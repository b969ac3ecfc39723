// Exchange: the client's side of one RPC, as handlers and the relay see it.
//
// It keeps the first MiB of the input until something is answered, so that the RPC can begin again, here or on another node.
//
// Some RPCs move their data over a sidechannel. Its input then follows the request as further messages. Between nodes it
// really does, and a byte before each answer says whether it is for the sidechannel.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/protocol/pkt_line.h"
#include "gitlab/unknown_fields.h"
#include "grpc/call.h"

namespace quorate::gitlab {

// The metadata with which a node passes a call on.
inline constexpr std::string_view kRelayedKey = "quorate-relayed";
inline constexpr std::string_view kTransactionKey = "quorate-transaction";  // In hexadecimal.
inline constexpr std::string_view kRepeatedKey =
    "quorate-repeated";  // It may be committed already.

struct Rpc;

// Belongs to the strand of its call, but any thread may read the metadata.
class Exchange {
 public:
  // All outlive it.
  Exchange(grpc::Call& call, const Rpc& rpc, UnknownFields& unknown_fields);

  grpc::Call& call() { return call_; }
  std::string_view Metadata(std::string_view name) const {
    return grpc::FindValue(call_.headers(), name);
  }
  bool is_relayed() const { return is_relayed_; }

  // Nothing after the last message. The result is valid until the next call.
  Awaitable<Result<std::optional<std::string_view>>> Read();
  // Makes Read() begin again. Returns false if it is too late for that.
  bool Rewind();
  // Whether only the first message was read, and nothing was answered.
  bool is_at_request() const { return may_rewind_ && next_ == 1; }

  // Ends the sidechannel first, if there is one.
  Awaitable<Status> Write(std::string_view message);
  // Takes messages with their grpc::FrameHead().
  Awaitable<Status> WriteFrames(std::string_view frames);
  Awaitable<Status> WriteSide(std::string_view bytes);
  // Takes a message of the node to which the RPC was passed on.
  Awaitable<Status> WriteRelayed(std::string_view message);
  // Before the status of a failure, so that the client gets what the sidechannel says about it.
  Awaitable<void> EndSide();

 private:
  void OnMessage(std::string_view message);
  Status OpenSide();
  Awaitable<Result<std::optional<std::string>>> ReadSide();
  Awaitable<Status> WriteTagged(std::string_view tag, std::string_view bytes);

  grpc::Call& call_;
  const Rpc& rpc_;
  UnknownFields& unknown_fields_;
  const bool has_sidechannel_;
  const bool is_relayed_ = !Metadata(kRelayedKey).empty();

  std::deque<std::string> kept_;
  std::size_t kept_bytes_ = 0;
  std::size_t next_ = 0;  // In kept_.
  bool has_request_ = false;
  bool may_rewind_ = true;

  bool side_open_ = false;
  bool side_ended_ = false;           // Its input.
  std::string_view greeting_ = "ok";  // What is still to come of it.
  git::PktLineDecoder frames_;
};

}  // namespace quorate::gitlab
