#include "service/fetch/output_check.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "git/protocol/pkt_line.h"

namespace quorate::service {
namespace {

constexpr std::size_t kBandMessageBytesMax = 4096;

bool IsInBand(std::string_view payload, git::Band band) {
  return payload.starts_with(static_cast<char>(band));
}

}  // namespace

bool OutputCheck::Update(std::string_view bytes) {
  if (!has_packets_) {
    return !pack_ || pack_->Update(bytes);
  }
  const std::string joined = std::exchange(begun_, {}).append(bytes);
  for (std::string_view rest = joined;;) {
    const std::string_view before = rest;
    const Result<std::optional<git::Packet>> packet = git::TakePacket(rest);
    if (!packet) {
      has_packets_ = false;
      if (format_ && !pack_ && before.starts_with('P')) {
        return pack_.emplace(*format_, check_id_).Update(before);
      }
      pack_.reset();
      return true;
    }
    if (!packet->has_value()) {
      begun_ = rest;
      return true;
    }
    if (!Take((*packet)->payload)) {
      return false;
    }
  }
}

bool OutputCheck::Take(std::string_view payload) {
  if (IsInBand(payload, git::Band::kProgress) || IsInBand(payload, git::Band::kError)) {
    messages_ += payload.substr(1);
    messages_.erase(0, messages_.size() - std::min(messages_.size(), kBandMessageBytesMax));
  }
  if (!format_ || !IsInBand(payload, git::Band::kData)) {
    return true;
  }
  payload.remove_prefix(1);
  // With `sideband-all` the lines before the pack are in its band. None begins like "PACK".
  if (!pack_ && payload.starts_with('P')) {
    pack_.emplace(*format_, check_id_);
  }
  return !pack_ || pack_->Update(payload);
}

}  // namespace quorate::service
