// BodyFraming: separates the content of a request body from its framing, and finds its end (RFC
// 9112, sections 6 and 7). It works on bytes and does no I/O.
//
// A body is complete when finished() returns true. Chunk extensions and trailer fields are checked
// for their form and dropped.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::http {

class BodyFraming {
 public:
  // `length` is 0 for a request without a body.
  static BodyFraming OfLength(std::uint64_t length);
  static BodyFraming Chunked();

  // Takes framing and content from the front of `input`. Returns the content as a view into
  // `input`. The view is empty if the body has ended, or if `input` is used up.
  //   kInvalidArgument  the framing is malformed, so the rest of the body cannot be read
  Result<std::string_view> Next(std::string_view& input);

  bool finished() const { return state_ == State::kEnd; }
  // A lower bound for the content that is still missing.
  std::uint64_t expected() const { return content_left_; }

 private:
  enum class State : std::uint8_t { kSizeLine, kContent, kChunkEnd, kTrailer, kEnd };

  BodyFraming(State state, std::uint64_t content, bool chunked)
      : state_(state), content_left_(content), chunked_(chunked) {}

  std::string_view TakeContent(std::string_view& input);
  Result<bool> TakeLine(std::string_view& input);
  Status OnLine(std::string_view line);
  Status OnSizeLine(std::string_view line);
  Status OnTrailerLine(std::string_view line);

  State state_;
  std::uint64_t content_left_;  // Of the body, or of the chunk.
  bool chunked_;
  std::string line_;  // The beginning of a line of framing, without CR LF.
  bool cr_seen_ = false;
  std::uint64_t trailer_bytes_ = 0;
};

}  // namespace quorate::http
