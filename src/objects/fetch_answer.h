// FetchAnswer produces the whole response to a fetch without starting a process: the negotiation, the shallow commits
// and the pack.
//
// The negotiation and the shallow commits follow Git 2.39 (docs/decisions/0005). The pack holds at least the objects
// that the client lacks, and only objects that the client's wants or their tags reach. If commit dates are skewed, the
// pack may hold some objects that the client has.
//
// Plan() decides everything, so a fetch that is too large or too unusual is declined before its first
// byte, and `git upload-pack` answers it. Memory grows with the number of objects that are not
// copied in runs, and with the largest one that must be compressed again.
//
// One thread at a time may use a FetchAnswer. It does no I/O except for the look-ups in its FetchSource.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/protocol/fetch_arguments.h"
#include "objects/fetch_limits.h"
#include "objects/fetch_source.h"

namespace quorate::objects {

namespace internal {
class PackStream;
}

// `peeled` is the object that an annotated tag finally names.
using VisitTag = std::function<void(const git::ObjectId& tag, const git::ObjectId& peeled)>;
// Visits the annotated tags below refs/tags/.
using ForEachTag = std::function<Status(const VisitTag&)>;

class FetchAnswer {
 public:
  // Plans the answer, or fails with one of these codes:
  //   kResourceExhausted   the fetch exceeds a limit
  //   kInvalidArgument     only Git should answer: the fetch wants nothing, or a large whole history without
  //                        bitmaps, or an object whose stored deltas are too expensive, or it deepens
  //                        a shallow commit outside the wanted history, or it meets a tagged tree or blob
  //   kCancelled           `limits.cancelled` was requested
  //   kNotFound            an object does not exist
  //   otherwise            the error of `source` or `for_each_tag`
  // Calls `for_each_tag` only if tags may be part of the answer.
  static Result<std::unique_ptr<FetchAnswer>> Plan(git::ObjectFormat format,
                                                   const git::FetchArguments& arguments,
                                                   std::unique_ptr<FetchSource> source,
                                                   const ForEachTag& for_each_tag,
                                                   const FetchLimits& limits);
  ~FetchAnswer();

  // Reduces the answer to the pack alone. Call it before the first Next().
  void OmitNegotiation() { head_.clear(); }

  // Returns the next piece of the answer, of about `bytes` bytes. After much work it returns a shorter or empty piece.
  // Fails if an object is damaged, or was removed since Plan(). REQUIRES: !done().
  Result<std::string> Next(std::size_t bytes);
  bool done() const { return head_.empty() && pack_ == nullptr; }

  // Returns whether the client gets a whole history.
  bool is_clone() const { return is_clone_; }
  // Estimates the memory that the answer holds until it is done, not counting the current piece.
  std::uint64_t memory_bytes() const { return memory_bytes_; }
  // Returns the bytes that end a broken answer with this message, or an empty string if the protocol cannot carry an
  // error.
  std::string Abort(std::string_view message) const;

 private:
  FetchAnswer(std::unique_ptr<FetchSource> source, std::size_t band_bytes);

  const std::unique_ptr<FetchSource> source_;
  const std::size_t band_bytes_;
  bool is_clone_ = false;
  std::uint64_t memory_bytes_ = 0;
  std::string head_;  // The part of the answer before the pack, until Next() returns it.
  std::unique_ptr<internal::PackStream> pack_;
};

}  // namespace quorate::objects
