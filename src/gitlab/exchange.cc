#include "gitlab/exchange.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "gitlab/internal/rpc.h"

namespace quorate::gitlab {
namespace {

constexpr std::string_view kSideTag = "s";
constexpr std::string_view kMessageTag = "m";

}  // namespace

Exchange::Exchange(grpc::Call& call, const Rpc& rpc, UnknownFields& unknown_fields)
    : call_(call),
      rpc_(rpc),
      unknown_fields_(unknown_fields),
      has_sidechannel_(rpc.has_sidechannel()) {
}

// Once for each message, whether this node serves the call or relays it.
void Exchange::OnMessage(std::string_view message) {
  if (!has_request_ || !has_sidechannel_) {
    unknown_fields_.Examine(rpc_.name, message);
  }
  // Git runs its pre-push hook between the advertisement and its first command. Git LFS uploads there.
  if (!has_request_ && rpc_.name == "SSHService/SSHReceivePack") {
    call_.AllowPause(std::chrono::hours(12),
                     "the push has sent no command for 12 hours; if its pre-push hook uploads "
                     "files of Git LFS, run `git lfs push` first");
  }
}

Awaitable<Result<std::optional<std::string_view>>> Exchange::Read() {
  constexpr std::size_t kKeptBytesMax = 1 << 20;
  if (next_ == kept_.size()) {
    auto read = has_sidechannel_ && has_request_ && !is_relayed_ ? ReadSide() : call_.Read();
    Result<std::optional<std::string>> message = co_await std::move(read);
    if (!message) {
      co_return message.error();
    }
    if (!*message) {
      co_return std::optional<std::string_view>();
    }
    OnMessage(**message);
    kept_bytes_ += (*message)->size() + sizeof(std::string);
    may_rewind_ = may_rewind_ && (!has_request_ || kept_bytes_ <= kKeptBytesMax);
    if (!may_rewind_) {
      kept_.clear();
    }
    has_request_ = true;
    next_ = kept_.size();
    kept_.push_back(**std::move(message));
  }
  co_return std::optional<std::string_view>(kept_[next_++]);
}

bool Exchange::Rewind() {
  next_ = may_rewind_ ? 0 : next_;
  return may_rewind_;
}

// The client finds its callback by the id, and answers "ok".
Status Exchange::OpenSide() {
  if (side_open_) {
    return Ok();
  }
  const std::string_view digits = Metadata("gitaly-sidechannel-id");
  std::int64_t id = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), id).ec != std::errc()) {
    return Error(Code::kInternal, "the call has no gitaly-sidechannel-id");
  }
  std::string greeting = "sidechannel";
  AppendBigEndian64(greeting, static_cast<std::uint64_t>(id));
  QUORATE_TRY(call_.OpenPipe(greeting));
  side_open_ = true;
  return Ok();
}

// The client wraps its bytes in packets, and ends them with a flush.
Awaitable<Result<std::optional<std::string>>> Exchange::ReadSide() {
  if (const Status opened = OpenSide(); !opened) {
    co_return opened.error();
  }
  std::string payload;
  while (payload.empty() && !side_ended_) {
    const Result<std::string> bytes = co_await call_.ReadPipe();
    if (!bytes || bytes->empty()) {
      co_return bytes ? Error(Code::kCancelled, "the client has closed the sidechannel")
                      : bytes.error();
    }
    std::string_view rest = *bytes;
    const std::size_t greeted = std::min(rest.size(), greeting_.size());
    bool is_sound = rest.starts_with(greeting_.substr(0, greeted));
    rest.remove_prefix(greeted);
    greeting_.remove_prefix(greeted);
    while (is_sound && !rest.empty() && !side_ended_) {
      const Result<std::optional<git::Packet>> packet = frames_.Next(rest);
      is_sound = packet && (!*packet || (*packet)->kind == git::Packet::Kind::kData ||
                            (*packet)->kind == git::Packet::Kind::kFlush);
      if (is_sound && *packet) {
        payload += (*packet)->payload;
        side_ended_ = (*packet)->kind == git::Packet::Kind::kFlush;
      }
    }
    if (!is_sound) {
      co_return Error(Code::kInternal, "the sidechannel is malformed");
    }
  }
  co_return payload.empty() ? std::nullopt : std::optional(std::move(payload));
}

Awaitable<Status> Exchange::WriteFrames(std::string_view frames) {
  may_rewind_ = may_rewind_ && frames.empty();
  call_.Queue(frames);
  return call_.Drain();
}

Awaitable<Status> Exchange::WriteTagged(std::string_view tag, std::string_view bytes) {
  call_.Queue(grpc::FrameHead(tag.size() + bytes.size()).append(tag));
  may_rewind_ = false;
  return WriteFrames(bytes);
}

Awaitable<Status> Exchange::Write(std::string_view message) {
  if (has_sidechannel_ && !is_relayed_) {
    Status closed = OpenSide();
    if (closed) {
      closed = co_await call_.ClosePipe();
    }
    if (!closed) {
      co_return closed;
    }
  }
  co_return co_await WriteTagged(has_sidechannel_ && is_relayed_ ? kMessageTag : "", message);
}

Awaitable<Status> Exchange::WriteSide(std::string_view bytes) {
  Status written = is_relayed_ ? Ok() : OpenSide();
  for (std::string_view piece;
       written && !(piece = bytes.substr(0, grpc::kMessageBytesMax / 4)).empty();
       bytes.remove_prefix(piece.size())) {
    may_rewind_ = false;
    auto write = is_relayed_ ? WriteTagged(kSideTag, piece) : call_.WritePipe(piece);
    written = co_await std::move(write);
  }
  co_return written;
}

Awaitable<Status> Exchange::WriteRelayed(std::string_view message) {
  const std::string_view rest = message.substr(has_sidechannel_ && !message.empty() ? 1 : 0);
  return has_sidechannel_ && message.starts_with(kSideTag) ? WriteSide(rest) : Write(rest);
}

Awaitable<void> Exchange::EndSide() {
  if (side_open_) {
    const Status closed = co_await call_.ClosePipe();
    static_cast<void>(closed);  // The status follows in any case.
  }
}

}  // namespace quorate::gitlab
