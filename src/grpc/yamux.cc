#include "grpc/yamux.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"

namespace quorate::grpc {
namespace {

enum class FrameType : std::uint8_t { kData, kWindow, kPing, kGoAway };

constexpr std::uint16_t kSyn = 1;
constexpr std::uint16_t kAck = 2;
constexpr std::uint16_t kFin = 4;
constexpr std::uint16_t kRst = 8;

constexpr std::size_t kFrameHeadBytes = 12;
constexpr std::uint32_t kWindow = 256 << 10;     // With which each stream begins.
constexpr std::uint32_t kFirstWindow = 2 << 20;  // All calls share the first stream.
constexpr std::size_t kFrameBytesMax = 64 << 10;
constexpr std::size_t kControlBytesMax = 64 << 10;

void AppendFrameHead(std::string& out, FrameType type, std::uint16_t flags, std::uint32_t id,
                     std::size_t length) {
  AppendBigEndian32(out, static_cast<std::uint32_t>(type) << 16U | flags);
  AppendBigEndian32(out, id);
  AppendBigEndian32(out, static_cast<std::uint32_t>(length));
}

Error Broken(std::string_view what) {
  return Error(Code::kInvalidArgument, "yamux: " + std::string(what));
}

}  // namespace

Yamux::Yamux(Role role) : role_(role) {
  first_->may_receive = kWindow;
  if (role_ == Role::kClient) {
    first_->id = 1;
    first_->flags = kSyn;
    first_->may_send = kWindow;
    first_->to_return = kFirstWindow - kWindow;
    streams_.emplace(first_->id, first_);
  }
}

Status Yamux::Feed(std::string_view bytes) {
  while (!bytes.empty()) {
    if (head_.size() < kFrameHeadBytes) {
      const std::string_view more = bytes.substr(0, kFrameHeadBytes - head_.size());
      head_ += more;
      bytes.remove_prefix(more.size());
      if (head_.size() < kFrameHeadBytes) {
        break;
      }
      QUORATE_TRY(OnHead());
    }
    const std::string_view body = bytes.substr(0, body_left_);
    bytes.remove_prefix(body.size());
    body_left_ -= static_cast<std::uint32_t>(body.size());
    // Frames of a forgotten stream may still be under way.
    const std::uint32_t id = ReadBigEndian32(std::string_view(head_).substr(4));
    const auto found = streams_.find(id);
    YamuxStream* const stream = found == streams_.end() ? nullptr : found->second.get();
    if (stream != nullptr) {
      stream->in.Append(body);
    }
    if (body_left_ == 0) {
      OnFlags(stream, id, static_cast<std::uint16_t>(ReadBigEndian32(head_)));
      head_.clear();
    }
    if (stream != nullptr) {
      stream->on_change();
    }
  }
  return control_.size() > kControlBytesMax ? Broken("the other side does not read its answers")
                                            : Ok();
}

Status Yamux::OnHead() {
  const auto type = static_cast<FrameType>(head_[1]);
  const auto flags = static_cast<std::uint16_t>(ReadBigEndian32(head_));
  const std::uint32_t id = ReadBigEndian32(std::string_view(head_).substr(4));
  const std::uint32_t length = ReadBigEndian32(std::string_view(head_).substr(8));
  if (head_[0] != 0 || type > FrameType::kGoAway || (type >= FrameType::kPing) != (id == 0)) {
    return Broken("a frame has an unknown version or type, or the wrong stream");
  }
  if (type == FrameType::kPing && (flags & kSyn) != 0) {
    AppendFrameHead(control_, FrameType::kPing, kAck, 0, length);
  }
  if (type == FrameType::kGoAway && length != 0) {
    return Broken("the other side has given up");
  }
  if (id != 0 && (flags & kSyn) != 0) {
    OnOpened(id);
  }
  const auto found = streams_.find(id);
  if (type == FrameType::kWindow && found != streams_.end()) {
    found->second->may_send += length;
  } else if (type == FrameType::kData) {
    if (length > (found == streams_.end() ? kWindow : found->second->may_receive)) {
      return Broken("a frame exceeds the window");
    }
    body_left_ = length;
    if (found != streams_.end()) {
      found->second->may_receive -= length;
    }
  }
  return Ok();
}

// OnFlags() resets the streams that this leaves out. Gitaly may open one for calls of its own, which a client ignores.
void Yamux::OnOpened(std::uint32_t id) {
  constexpr std::size_t kClientStreamsMax = 4;
  std::shared_ptr<YamuxStream> stream = first_;
  if (role_ == Role::kClient && id % 2 == 0 && streams_.size() < kClientStreamsMax) {
    stream = std::make_shared<YamuxStream>();
    stream->may_receive = kWindow;
    stream->on_change = [this] { on_offer_(); };
  } else if (id % 2 == 0 || first_->id != 0) {
    return;
  }
  stream->id = id;
  stream->flags = kAck;
  stream->may_send = kWindow;
  stream->to_return = kFirstWindow - kWindow;
  streams_.emplace(id, std::move(stream));
}

std::shared_ptr<YamuxStream> Yamux::Accept(std::string_view greeting) {
  for (const auto& [id, stream] : streams_) {
    if (stream != first_ && stream->in.bytes().starts_with(greeting)) {
      Consume(*stream, greeting.size());
      return stream;
    }
  }
  return nullptr;
}

void Yamux::OnFlags(YamuxStream* stream, std::uint32_t id, std::uint16_t flags) {
  if (stream != nullptr) {
    stream->in_ended = stream->in_ended || (flags & kFin) != 0;
    stream->reset = stream->reset || (flags & kRst) != 0;
  } else if (id != 0 && (flags & kSyn) != 0) {
    AppendFrameHead(control_, FrameType::kWindow, kRst, id, 0);
  }
}

void Yamux::Produce(std::string& out, std::size_t size_max) {
  out += std::exchange(control_, {});
  while (first_->id != 0 && out.size() < size_max && ProduceFor(*first_, out)) {
  }
  // Each other stream gets a turn even if the first has filled `out`.
  for (std::size_t idle = 0, turns = 0;
       idle < streams_.size() && (turns == 0 || out.size() < size_max);) {
    auto next = streams_.upper_bound(last_served_);
    next = next == streams_.end() ? streams_.begin() : next;
    last_served_ = next->first;
    const bool sent = next->second != first_ && ProduceFor(*next->second, out);
    idle = sent ? 0 : idle + 1;
    turns += sent ? 1 : 0;
  }
}

// Returns whether it had a frame.
bool Yamux::ProduceFor(YamuxStream& stream, std::string& out) {
  const std::size_t before = out.size();
  if (stream.reset) {
    return false;
  }
  if (stream.flags != 0 || stream.to_return >= kWindow / 4) {
    stream.may_receive += stream.to_return;
    AppendFrameHead(out, FrameType::kWindow, std::exchange(stream.flags, 0), stream.id,
                    std::exchange(stream.to_return, 0));
  }
  if (const std::string_view body =
          stream.out.bytes().substr(0, std::min<std::uint64_t>(stream.may_send, kFrameBytesMax));
      !body.empty()) {
    AppendFrameHead(out, FrameType::kData, 0, stream.id, body.size());
    out += body;
    stream.may_send -= body.size();
    stream.out.Remove(body.size());
  }
  if (stream.out_ended && stream.out.empty() && !std::exchange(stream.end_sent, true)) {
    AppendFrameHead(out, FrameType::kWindow, kFin, stream.id, 0);
  }
  if (out.size() > before) {
    stream.on_change();
  }
  return out.size() > before;
}

std::shared_ptr<YamuxStream> Yamux::Open() {
  if (next_id_ == 0) {
    return nullptr;
  }
  auto stream = std::make_shared<YamuxStream>();
  stream->id = std::exchange(next_id_, next_id_ + 2);
  stream->flags = kSyn;
  stream->may_send = stream->may_receive = kWindow;
  streams_.emplace(stream->id, stream);
  return stream;
}

void Yamux::Consume(YamuxStream& stream, std::size_t count) {
  stream.in.Remove(count);
  stream.to_return += static_cast<std::uint32_t>(count);
}

// A reset after the end would make the client drop what it has not read yet.
void Yamux::Forget(YamuxStream& stream) {
  if (!stream.end_sent && !stream.reset && stream.flags != kSyn) {
    AppendFrameHead(control_, FrameType::kWindow, kRst, stream.id, 0);
  }
  streams_.erase(stream.id);
}

}  // namespace quorate::grpc
