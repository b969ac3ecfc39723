// What gRPC adds to HTTP/2: metadata, statuses, and the frames of messages (PROTOCOL-HTTP2.md of gRPC). Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace quorate::grpc {

// Header fields in their order, with names in lower case. Values are as on the wire.
using Metadata = std::vector<std::pair<std::string, std::string>>;

// The first value; empty if there is none.
std::string_view FindValue(const Metadata& metadata, std::string_view name);

enum class StatusCode : std::uint8_t {
  kOk,
  kCancelled,
  kUnknown,
  kInvalidArgument,
  kDeadlineExceeded,
  kNotFound,
  kAlreadyExists,
  kPermissionDenied,
  kResourceExhausted,
  kFailedPrecondition,
  kAborted,
  kOutOfRange,
  kUnimplemented,
  kInternal,
  kUnavailable,
  kDataLoss,
  kUnauthenticated,
};
// "InvalidArgument"
std::string_view StatusName(StatusCode code);

struct CallStatus {
  StatusCode code = StatusCode::kOk;
  std::string message{};
  std::string details{};  // A google.rpc.Status, or empty.
};

inline constexpr std::size_t kStatusDetailsBytesMax = 4600;

// Clients refuse trailers beyond 8 KiB. So this shortens a long message, and leaves out details that do not fit.
Metadata TrailersOf(const CallStatus& status);
// Nothing: they have no status.
std::optional<CallStatus> ParseTrailers(const Metadata& trailers);

// The value of grpc-timeout. Nothing: it is malformed.
std::optional<std::chrono::nanoseconds> ParseTimeout(std::string_view value);
std::string FormatTimeout(std::chrono::nanoseconds timeout);

// The default of all gRPC clients, for both directions.
inline constexpr std::size_t kMessageBytesMax = 4 << 20;

// What precedes a message of this size.
std::string FrameHead(std::size_t size);

// Cuts a stream into messages. It holds at most one.
class MessageReader {
 public:
  explicit MessageReader(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Removes bytes from `input` until a message is whole. Validates a message by its first five bytes.
  //   kResourceExhausted   it is too large
  //   kInvalidArgument     it is compressed
  Result<std::optional<std::string>> Take(std::string_view& input);
  bool is_between_messages() const { return head_.empty(); }

 private:
  std::size_t bytes_max_;
  std::string head_;
  std::string message_;
};

// Bytes that wait until a flow-control window lets them pass.
class ByteQueue {
 public:
  std::string_view bytes() const { return std::string_view(bytes_).substr(taken_); }
  std::size_t size() const { return bytes_.size() - taken_; }
  bool empty() const { return size() == 0; }

  void Append(std::string_view more);
  void Remove(std::size_t count) { taken_ += count; }

 private:
  std::string bytes_;
  std::size_t taken_ = 0;
};

}  // namespace quorate::grpc
