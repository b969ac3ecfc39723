// Takes the tar of `git archive` apart while it is written, and joins it again with Git's bytes.
//
// Not for tars of clients (import/tar.h). libarchive can neither be fed nor keep Git's headers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "service/download/compressor.h"
#include "service/download/member_sink.h"

namespace quorate::service {

inline constexpr std::size_t kUstarBytes = 512;  // Of a header, and of each other block.

// Passes the members to a sink, which outlives it. Fails like the sink, or with kInternal.
class GitTarSplitter {
 public:
  explicit GitTarSplitter(MemberSink& sink) : sink_(sink) {}

  // Takes pieces of any size.
  Status Write(std::string_view bytes);
  Status Finish();

 private:
  Status TakeHeader();

  MemberSink& sink_;
  std::string headers_;  // Of the next member.
  std::uint64_t headers_left_ = kUstarBytes;
  std::size_t records_begin_ = 0;  // The records of its extended header, within `headers_`.
  std::size_t records_size_ = 0;
  std::uint64_t content_left_ = 0;
  std::uint64_t padding_left_ = 0;
  bool ended_ = false;
};

// Writes the `tar_headers` of each member with its present `size`.
std::unique_ptr<MemberSink> NewGitTarJoiner(std::unique_ptr<Compressor> output);

}  // namespace quorate::service
