#include "http/transport/body_framing.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

namespace quorate::http {
namespace {

constexpr std::size_t kSizeLineBytesMax = 1024;  // With extensions, which are ignored.
constexpr std::size_t kTrailerBytesMax = 16 << 10;

Error Malformed(std::string_view what) {
  return {Code::kInvalidArgument, "malformed chunked body: " + std::string(what)};
}

bool IsText(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return c == '\t' || (byte >= 0x20 && byte != 0x7f);
}

// RFC 9110, 5.6.2.
bool IsTokenByte(char c) {
  constexpr std::string_view kMarks = "!#$%&'*+-.^_`|~";
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         kMarks.contains(c);
}

// The size may be followed by optional whitespace, a semicolon and an extension.
bool IsExtension(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t");
  return text.empty() || (begin != std::string_view::npos && text[begin] == ';');
}

}  // namespace

BodyFraming BodyFraming::OfLength(std::uint64_t length) {
  return {length == 0 ? State::kEnd : State::kContent, length, false};
}

BodyFraming BodyFraming::Chunked() {
  return {State::kSizeLine, 0, true};
}

Result<std::string_view> BodyFraming::Next(std::string_view& input) {
  while (!input.empty() && !finished()) {
    if (state_ == State::kContent) {
      return TakeContent(input);
    }
    const bool whole = QUORATE_TRY(TakeLine(input));
    if (whole) {
      const std::string line = std::exchange(line_, {});
      QUORATE_TRY(OnLine(line));
    }
  }
  return std::string_view();
}

std::string_view BodyFraming::TakeContent(std::string_view& input) {
  const std::string_view content =
      input.substr(0, static_cast<std::size_t>(std::min<std::uint64_t>(
                          content_left_, std::numeric_limits<std::size_t>::max())));
  input.remove_prefix(content.size());
  content_left_ -= content.size();
  if (content_left_ == 0) {
    state_ = chunked_ ? State::kChunkEnd : State::kEnd;
  }
  return content;
}

// Returns true when line_ is complete. Checks each byte when it arrives: the line of a malformed
// chunk may never end.
Result<bool> BodyFraming::TakeLine(std::string_view& input) {
  while (!input.empty()) {
    const char c = input.front();
    input.remove_prefix(1);
    if (cr_seen_) {
      cr_seen_ = false;
      return c == '\n' ? Result<bool>(true) : Malformed("a CR without LF");
    }
    if (c == '\r') {
      cr_seen_ = true;
      continue;
    }
    if (state_ == State::kChunkEnd) {
      return Malformed("a chunk is longer than its size");
    }
    if (!IsText(c)) {
      return Malformed("a control character between chunks");
    }
    if (line_.size() >= (state_ == State::kTrailer ? kTrailerBytesMax : kSizeLineBytesMax)) {
      return Malformed("a line between chunks is too long");
    }
    line_ += c;
  }
  return false;
}

Status BodyFraming::OnLine(std::string_view line) {
  switch (state_) {
    case State::kSizeLine:
      return OnSizeLine(line);
    case State::kTrailer:
      return OnTrailerLine(line);
    case State::kChunkEnd:
      state_ = State::kSizeLine;
      return Ok();
    case State::kContent:
    case State::kEnd:
      break;
  }
  QUORATE_CHECK(false);
}

Status BodyFraming::OnSizeLine(std::string_view line) {
  const auto [end, failed] =
      std::from_chars(line.data(), line.data() + line.size(), content_left_, 16);
  if (failed == std::errc::result_out_of_range) {
    return Malformed("the size of a chunk is beyond 64 bits");
  }
  const std::string_view rest = line.substr(static_cast<std::size_t>(end - line.data()));
  if (failed != std::errc() || !IsExtension(rest)) {
    return Malformed("the size of a chunk is not a hexadecimal number");
  }
  state_ = content_left_ == 0 ? State::kTrailer : State::kContent;
  return Ok();
}

Status BodyFraming::OnTrailerLine(std::string_view line) {
  if (line.empty()) {
    state_ = State::kEnd;
    return Ok();
  }
  const std::size_t colon = line.find(':');
  const std::string_view name = line.substr(0, colon);
  if (colon == std::string_view::npos || name.empty() || !std::ranges::all_of(name, IsTokenByte)) {
    return Malformed("its trailer is malformed");
  }
  trailer_bytes_ += line.size();
  return trailer_bytes_ <= kTrailerBytesMax ? Ok() : Status(Malformed("its trailer is too long"));
}

}  // namespace quorate::http
