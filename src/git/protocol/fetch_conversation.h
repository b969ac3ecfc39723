// Turns the conversation of a fetch over SSH into the requests of the stateless protocol. Pure.
//
// In version 2 each request says everything. Before that the client says only what is new, and each request must repeat the
// wants and the acknowledged haves.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/protocol/pkt_line.h"

namespace quorate::git {

class FetchConversation {
 public:
  FetchConversation(bool is_v2, std::size_t request_bytes_max)
      : is_v2_(is_v2), request_bytes_max_(request_bytes_max) {}

  // Removes packets from `input` until a request is due, and returns it. Nothing: it needs more input, or has ended.
  //   kInvalidArgument     a packet is malformed
  //   kResourceExhausted   a request is too long
  Result<std::optional<std::string>> Take(std::string_view& input);
  // The client will send nothing more.
  bool ended() const { return ended_; }
  // Whether the client may leave now without an error.
  bool is_between_packets() const { return decoder_.Finish().has_value(); }

  // No request has begun.
  bool is_idle() const { return is_between_packets() && request_.empty(); }

  // Takes the answer to the last request piece by piece, and returns what of it the client has not seen yet.
  // The result is valid as long as `piece`, and at most until the next call.
  Result<std::string_view> Pass(std::string_view piece);

 private:
  std::optional<std::string> OnPacket(const Packet& packet);
  std::string_view PassAcknowledgements(std::string_view piece);
  bool NoteAcknowledgement(std::string_view line);

  const bool is_v2_;
  const std::size_t request_bytes_max_;
  PktLineDecoder decoder_;
  std::string request_;  // Before version 2: the wants, the common haves, and this round's.
  std::size_t repeated_bytes_ = 0;      // Of request_: all but the haves of this round.
  std::set<std::string> acknowledged_;  // The lines that the client has seen.
  bool in_acknowledgements_ = false;
  std::string held_;  // The beginning of a packet of the answer.
  std::string passed_;
  bool has_wants_ = false;
  bool deepens_ = false;
  bool ended_ = false;
  std::optional<PktLineDecoder>
      skipping_;  // The answer begins with the new borders of the history again.
};

}  // namespace quorate::git
