// Inflater: decodes gzip piece by piece into a bounded buffer. It accepts several members in
// sequence (RFC 1952).
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::http {

class Inflater {
 public:
  Inflater();
  ~Inflater();
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  // Decodes from the front of `input`, and removes what it decoded, until its buffer is full or
  // `input` is empty. The result is valid until the next call. It may be empty before the end.
  // kInvalidArgument: not gzip, or the bytes after a member are not another member.
  Result<std::string_view> Next(std::string_view& input);

  // The input so far ends with a complete member, and its checksum is correct.
  bool ended() const { return ended_; }

 private:
  struct Stream;

  std::unique_ptr<Stream> stream_;
  std::string buffer_;
  bool ended_ = false;
};

}  // namespace quorate::http
