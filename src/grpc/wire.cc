#include "grpc/wire.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/percent.h"

namespace quorate::grpc {
namespace {

constexpr std::size_t kHeadBytes = 5;

std::string EncodeStatusMessage(std::string_view text, std::size_t size_max) {
  std::string encoded;
  for (const char c : text) {
    const bool continues = (static_cast<unsigned char>(c) & 0xc0) == 0x80;
    if (encoded.size() >= size_max + (continues ? 9 : 0)) {
      encoded += "...";
      break;
    }
    encoded += PercentEncodeUnprintable({&c, 1});
  }
  // HTTP/2 forbids a space at either end of a value.
  if (encoded.ends_with(' ')) {
    encoded.replace(encoded.size() - 1, 1, "%20");
  }
  return encoded.starts_with(' ') ? encoded.replace(0, 1, "%20") : encoded;
}

}  // namespace

std::string_view FindValue(const Metadata& metadata, std::string_view name) {
  const auto found = std::ranges::find(metadata, name, &Metadata::value_type::first);
  return found == metadata.end() ? std::string_view() : found->second;
}

std::string_view StatusName(StatusCode code) {
  static constexpr std::array<std::string_view, 17> kNames = {
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  return kNames.at(static_cast<std::size_t>(code));
}

Metadata TrailersOf(const CallStatus& status) {
  constexpr std::size_t kTextBytesMax = 1500;
  Metadata trailers = {{"grpc-status", std::to_string(static_cast<int>(status.code))}};
  if (!status.message.empty()) {
    trailers.emplace_back("grpc-message", EncodeStatusMessage(status.message, kTextBytesMax));
  }
  if (!status.details.empty() && status.details.size() <= kStatusDetailsBytesMax) {
    std::string encoded = Base64Encode(status.details);
    encoded.erase(encoded.find_last_not_of('=') + 1);
    trailers.emplace_back("grpc-status-details-bin", std::move(encoded));
  }
  return trailers;
}

std::optional<CallStatus> ParseTrailers(const Metadata& trailers) {
  const std::string_view digits = FindValue(trailers, "grpc-status");
  std::uint8_t code = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), code).ec != std::errc() ||
      code > static_cast<std::uint8_t>(StatusCode::kUnauthenticated)) {
    return std::nullopt;
  }
  return CallStatus{
      .code = static_cast<StatusCode>(code),
      .message = PercentDecodeLeniently(FindValue(trailers, "grpc-message")),
      .details = Base64Decode(FindValue(trailers, "grpc-status-details-bin")).value_or("")};
}

std::optional<std::chrono::nanoseconds> ParseTimeout(std::string_view value) {
  using namespace std::chrono_literals;
  constexpr std::size_t kDigitsMax = 8;
  constexpr std::chrono::nanoseconds kForEver = 24h * 365;
  constexpr std::array<std::chrono::nanoseconds, 6> kUnits = {1h, 1min, 1s, 1ms, 1us, 1ns};
  const std::size_t unit =
      value.empty() ? std::string_view::npos : std::string_view("HMSmun").find(value.back());
  std::uint32_t count = 0;
  const auto [end, failed] = std::from_chars(value.data(), value.data() + value.size(), count);
  if (unit == std::string_view::npos || value.size() > kDigitsMax + 1 || failed != std::errc() ||
      end != &value.back()) {
    return std::nullopt;
  }
  return count > kForEver / kUnits[unit] ? kForEver : count * kUnits[unit];
}

std::string FormatTimeout(std::chrono::nanoseconds timeout) {
  using namespace std::chrono_literals;
  return timeout > 24h ? fmt::format("{}S", timeout / 1s)
                       : fmt::format("{}m", std::max<std::int64_t>(timeout / 1ms, 1));
}

std::string FrameHead(std::size_t size) {
  std::string head(1, '\0');
  AppendBigEndian32(head, static_cast<std::uint32_t>(size));
  return head;
}

Result<std::optional<std::string>> MessageReader::Take(std::string_view& input) {
  const auto fill = [&input](std::string& part, std::size_t size) {
    const std::string_view more = input.substr(0, size - part.size());
    part += more;
    input.remove_prefix(more.size());
    return part.size() == size;
  };
  if (!fill(head_, kHeadBytes)) {
    return std::optional<std::string>();
  }
  const std::uint32_t size = ReadBigEndian32(std::string_view(head_).substr(1));
  if (head_.front() != 0) {
    return Error(Code::kInvalidArgument, "compressed messages are not supported");
  }
  if (size > bytes_max_) {
    return Error(Code::kResourceExhausted,
                 fmt::format("a message has {} bytes; the limit is {}", size, bytes_max_));
  }
  if (!fill(message_, size)) {
    return std::optional<std::string>();
  }
  head_.clear();
  return std::optional(std::exchange(message_, {}));
}

void ByteQueue::Append(std::string_view more) {
  if (taken_ >= size()) {
    bytes_.erase(0, std::exchange(taken_, 0));
  }
  bytes_ += more;
}

}  // namespace quorate::grpc
