// Yamux: one end of a multiplexed connection, as in spec.md of hashicorp/yamux. A state machine without I/O.
//
// The client opens one stream, which carries HTTP/2. The server opens all others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "grpc/wire.h"

namespace quorate::grpc {

struct YamuxStream {
  ByteQueue in;
  ByteQueue out;
  bool in_ended = false;
  bool out_ended = false;  // Set it to end the stream after `out`.
  bool reset = false;
  std::function<void()> on_change = [] {
  };  // Bytes have arrived or left, or the other side has ended or reset it.

  // The rest belongs to Yamux.
  std::uint32_t id = 0;
  std::uint16_t flags = 0;  // For its next frame.
  std::uint64_t may_send = 0;
  std::uint32_t may_receive = 0;
  std::uint32_t to_return = 0;
  bool end_sent = false;
};

class Yamux {
 public:
  enum class Role : std::uint8_t { kServer, kClient };

  explicit Yamux(Role role = Role::kServer);

  // kInvalidArgument: the bytes break the protocol. The connection must then be closed.
  Status Feed(std::string_view bytes);
  // Appends the frames that are due until `out` has about `size_max` bytes. The first stream goes first, and the others take turns.
  void Produce(std::string& out, std::size_t size_max);

  YamuxStream& first() { return *first_; }
  // For a client: returns the stream that has begun with `greeting`, after these bytes. Null: there is none yet.
  std::shared_ptr<YamuxStream> Accept(std::string_view greeting);
  // Called when a stream that the client has not accepted changes.
  void OnOffer(std::function<void()> changed) { on_offer_ = std::move(changed); }
  // For a server. Null: no id is left.
  std::shared_ptr<YamuxStream> Open();
  // Removes bytes from `in`, and lets the other side send as many more.
  static void Consume(YamuxStream& stream, std::size_t count);
  // Resets the stream unless its end was sent.
  void Forget(YamuxStream& stream);

 private:
  Status OnHead();
  void OnOpened(std::uint32_t id);
  void OnFlags(YamuxStream* stream, std::uint32_t id, std::uint16_t flags);
  static bool ProduceFor(YamuxStream& stream, std::string& out);

  const Role role_;
  std::function<void()> on_offer_ = [] {};
  const std::shared_ptr<YamuxStream> first_ = std::make_shared<YamuxStream>();
  std::map<std::uint32_t, std::shared_ptr<YamuxStream>> streams_;
  std::uint32_t next_id_ = 2;
  std::uint32_t last_served_ = 0;
  std::string control_;  // Answers that wait.

  std::string head_;  // Of the frame that is being read.
  std::uint32_t body_left_ = 0;
};

}  // namespace quorate::grpc
