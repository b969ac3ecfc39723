#include "peer/internal/frame.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "env/device_error.h"

namespace quorate::peer::internal {
namespace {

// In place of the code's name, so that the caller takes no file for damaged.
constexpr std::string_view kShortage = "shortage";

constexpr std::array kCodes = {
    Code::kInvalidArgument,   Code::kNotFound,         Code::kAlreadyExists,
    Code::kConflict,          Code::kNotLeader,        Code::kUnavailable,
    Code::kOutcomeUnknown,    Code::kDeadlineExceeded, Code::kCancelled,
    Code::kResourceExhausted, Code::kCorruption,       Code::kInternal,
};

// Moves up to `size` bytes from the front of `bytes` to the end of `out`.
void Move(std::string_view& bytes, std::size_t size, std::string& out) {
  const std::string_view part = bytes.substr(0, size);
  out.append(part);
  bytes.remove_prefix(part.size());
}

}  // namespace

std::size_t Frame::size() const {
  return kFrameHeaderBytes + head.size() + body.size();
}

void AppendFrameHeader(std::string& out, const Frame& frame) {
  QUORATE_CHECK(frame.head.size() <= 255);
  AppendBigEndian32(out, static_cast<std::uint32_t>(frame.size() - kLengthBytes));
  out.push_back(static_cast<char>(frame.kind));
  AppendBigEndian64(out, frame.call);
  out.push_back(static_cast<char>(frame.head.size()));
  out.append(frame.head);
}

Result<std::optional<Frame>> FrameReader::Next(std::string_view& bytes) {
  if (!frame_) {
    QUORATE_TRY(ReadHeader(bytes));
    if (!frame_) {
      return std::optional<Frame>();
    }
  }
  const std::string_view part = bytes.substr(0, missing());
  frame_->body.replace(filled_, part.size(), part);
  Filled(part.size());
  bytes.remove_prefix(part.size());
  if (missing() > 0) {
    return std::optional<Frame>();
  }
  filled_ = 0;
  return std::exchange(frame_, std::nullopt);
}

// The body grows in steps, because touching all pages of a large one would hold up the thread.
std::span<char> FrameReader::FreeBuffer() {
  constexpr std::size_t kStepBytes = 1 << 20;
  frame_->body.resize(std::min(body_bytes_, filled_ + kStepBytes));
  return std::span<char>(frame_->body).subspan(filled_);
}

// Leaves frame_ empty if the header is incomplete.
Status FrameReader::ReadHeader(std::string_view& bytes) {
  if (header_.size() < kFrameHeaderBytes) {
    Move(bytes, kFrameHeaderBytes - header_.size(), header_);
  }
  if (header_.size() < kLengthBytes) {
    return Ok();
  }
  // Checked as soon as it is known, and before anything is allocated.
  const std::size_t size = kLengthBytes + ReadBigEndian32(header_);
  if (size > frame_bytes_max_) {
    return Error(Code::kInvalidArgument, "a frame of " + std::to_string(size) + " bytes");
  }
  if (size < kFrameHeaderBytes) {
    return Error(Code::kInvalidArgument, "a frame without a header");
  }
  if (header_.size() < kFrameHeaderBytes) {
    return Ok();
  }
  const auto head_size = static_cast<std::uint8_t>(header_[kFrameHeaderBytes - 1]);
  if (kFrameHeaderBytes + head_size > size) {
    return Error(Code::kInvalidArgument, "a frame that is shorter than its head");
  }
  Move(bytes, kFrameHeaderBytes + head_size - header_.size(), header_);
  if (header_.size() < kFrameHeaderBytes + head_size) {
    return Ok();
  }
  frame_.emplace();
  frame_->kind = static_cast<FrameKind>(header_[kLengthBytes]);
  frame_->call = ReadBigEndian64(std::string_view(header_).substr(kLengthBytes + 1));
  frame_->head = header_.substr(kFrameHeaderBytes);
  body_bytes_ = size - header_.size();
  frame_->body.reserve(body_bytes_);
  header_.clear();
  return Ok();
}

Frame FailureFrame(std::uint64_t call, const Error& error) {
  return {.kind = FrameKind::kFailure,
          .call = call,
          .head = std::string(env::IsShortage(error) ? kShortage : CodeName(error.code())),
          .body = error.message()};
}

Error ErrorOf(Frame failure) {
  if (failure.head == kShortage) {
    return Error(Code::kInternal, std::move(failure.body))
        .WithDetail(std::make_shared<env::Shortage>());
  }
  const auto* const code = std::find_if(kCodes.begin(), kCodes.end(), [&](Code candidate) {
    return CodeName(candidate) == failure.head;
  });
  return {code == kCodes.end() ? Code::kInternal : *code, std::move(failure.body)};
}

}  // namespace quorate::peer::internal
