#include "git/protocol/fetch_conversation.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::git {

Result<std::optional<std::string>> FetchConversation::Take(std::string_view& input) {
  while (!ended_) {
    const std::optional<Packet> packet = QUORATE_TRY(decoder_.Next(input));
    if (!packet) {
      break;
    }
    std::optional<std::string> request = OnPacket(*packet);
    if ((request ? request->size() : request_.size()) > request_bytes_max_) {
      return Error(Code::kResourceExhausted,
                   fmt::format("the fetch request has more than {} bytes", request_bytes_max_));
    }
    if (request) {
      return request;
    }
  }
  return std::optional<std::string>();
}

std::optional<std::string> FetchConversation::OnPacket(const Packet& packet) {
  const bool is_flush = packet.kind == Packet::Kind::kFlush;
  ended_ = is_flush && request_.empty();
  if (ended_) {
    return std::nullopt;
  }
  if (packet.kind == Packet::Kind::kData) {
    AppendPacket(request_, packet.payload);
  } else if (!is_flush) {
    (packet.kind == Packet::Kind::kDelimiter ? AppendDelimiter : AppendResponseEnd)(request_);
  }
  if (is_v2_) {
    return is_flush ? std::optional(std::exchange(request_, {}) + "0000") : std::nullopt;
  }
  if (!has_wants_) {
    deepens_ = deepens_ || packet.payload.starts_with("deepen");
    has_wants_ = is_flush;
    request_ += is_flush ? "0000" : "";
    return is_flush && deepens_ ? std::optional(request_)
                                : std::nullopt;  // The client waits for the new borders.
  }
  ended_ = packet.payload.starts_with("done");
  if (!is_flush && !ended_) {
    return std::nullopt;
  }
  if (deepens_) {
    skipping_.emplace();
  }
  return request_ + (is_flush ? "0000" : "");
}

Result<std::string_view> FetchConversation::Pass(std::string_view piece) {
  while (skipping_) {
    const std::optional<Packet> packet = QUORATE_TRY(skipping_->Next(piece));
    if (!packet) {
      break;
    }
    if (packet->kind == Packet::Kind::kFlush) {
      skipping_.reset();
    }
  }
  return piece;
}

}  // namespace quorate::git
