#include "grpc/protocol.h"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::grpc {
namespace {

constexpr std::string_view kPreamble = "backchannel";

}  // namespace

void Protocol::Multiplex() {
  yamux_ = std::make_unique<Yamux>(Yamux::Role::kClient);
  begin_ = kPreamble;
}

Status Protocol::Feed(std::string_view bytes) {
  if (decided_) {
    return FeedLayers(bytes);
  }
  begin_ += bytes;
  if (begin_.size() < kPreamble.size() && kPreamble.starts_with(begin_)) {
    return Ok();
  }
  decided_ = true;
  if (begin_.starts_with(kPreamble)) {
    yamux_ = std::make_unique<Yamux>();
    begin_.erase(0, kPreamble.size());
  }
  return FeedLayers(std::exchange(begin_, {}));
}

Status Protocol::FeedLayers(std::string_view bytes) {
  if (yamux_ == nullptr) {
    return http2_.Feed(bytes);
  }
  QUORATE_TRY(yamux_->Feed(bytes));
  YamuxStream& first = yamux_->first();
  QUORATE_TRY(http2_.Feed(first.in.bytes()));
  Yamux::Consume(first, first.in.size());
  return first.in_ended || first.reset
             ? Error(Code::kCancelled, "the other side has ended its connection")
             : Ok();
}

Status Protocol::Produce(std::string& out) {
  constexpr std::size_t kBytesAtOnce = 256 << 10;
  if (!decided_ || yamux_ == nullptr) {
    return decided_ ? http2_.Produce(out, kBytesAtOnce) : Ok();
  }
  out += std::exchange(begin_, {});
  // Only as much as can leave, so that HTTP/2 still chooses whose turn it is.
  if (YamuxStream& first = yamux_->first(); first.out.empty()) {
    std::string frames;
    QUORATE_TRY(http2_.Produce(frames, kBytesAtOnce / 2));
    first.out.Append(frames);
  }
  yamux_->Produce(out, kBytesAtOnce);
  return Ok();
}

bool Protocol::is_done() {
  return http2_.is_done() && (yamux_ == nullptr || yamux_->first().out.empty());
}

}  // namespace quorate::grpc
