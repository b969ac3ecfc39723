// BufferedSink gathers small pieces for the files of a quarantine. One thread at a time may use it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {

inline Error DiskIsFull() {
  return {Code::kResourceExhausted, "the disk is full"};
}

// Returns the result of a write to a quarantine. The user sees the error of a full disk, so it names no path.
template <class T>
Result<T> ForClient(Result<T> written) {
  return !written && written.error().code() == Code::kResourceExhausted ? Result<T>(DiskIsFull())
                                                                        : std::move(written);
}

class BufferedSink {
 public:
  explicit BufferedSink(git::ByteSink write) : write_(std::move(write)) {}

  Status Add(std::string_view bytes) {
    constexpr std::size_t kGatheredBytesMax = 256 << 10;
    if (gathered_.size() + bytes.size() > kGatheredBytesMax) {
      QUORATE_TRY(Flush());
    }
    if (bytes.size() >= kGatheredBytesMax / 2 && gathered_.empty()) {
      return ForClient(write_(bytes));
    }
    gathered_ += bytes;
    return Ok();
  }
  // Call it after the last Add().
  Status Flush() {
    Status written = gathered_.empty() ? Ok() : ForClient(write_(gathered_));
    gathered_.clear();
    return written;
  }

 private:
  const git::ByteSink write_;
  std::string gathered_;
};

}  // namespace quorate::objects::internal
