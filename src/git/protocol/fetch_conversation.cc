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
    repeated_bytes_ = request_.size();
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
  in_acknowledgements_ = true;
  held_.clear();
  std::string request = request_ + (is_flush ? "0000" : "");
  request_.resize(repeated_bytes_);
  return request;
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
  return in_acknowledgements_ ? PassAcknowledgements(piece) : piece;
}

// A pack without side bands may follow the acknowledgements, so this looks ahead before it takes a packet.
std::string_view FetchConversation::PassAcknowledgements(std::string_view piece) {
  held_ += piece;
  passed_.clear();
  std::string_view rest = held_;
  while (rest.size() >= std::string_view("0008NAK\n").size()) {
    std::string_view after = rest;
    const Result<std::optional<Packet>> packet = TakePacket(after);
    if (!packet || !rest.substr(4).starts_with("ACK ")) {
      in_acknowledgements_ = false;
      passed_ += std::exchange(rest, {});
    } else if (!packet->has_value()) {
      break;
    } else {
      if (NoteAcknowledgement(WithoutNewline((*packet)->payload))) {
        passed_ += rest.substr(0, rest.size() - after.size());
      }
      rest = after;
    }
  }
  held_.erase(0, held_.size() - rest.size());
  return passed_;
}

// Returns whether the client gets the line. Git takes a repeated one for progress, and would never give up.
bool FetchConversation::NoteAcknowledgement(std::string_view line) {
  if (!line.starts_with("ACK ") || line.ends_with(" ready")) {
    return true;
  }
  if (!acknowledged_.emplace(line).second) {
    return false;
  }
  line.remove_prefix(std::string_view("ACK ").size());
  AppendPacket(request_, fmt::format("have {}\n", line.substr(0, line.find(' '))));
  repeated_bytes_ = request_.size();
  return true;
}

}  // namespace quorate::git
