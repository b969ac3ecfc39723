// FetchAnswer: answers a fetch without a process, with the negotiation, the shallow commits and the pack.
//
// The negotiation and the shallow commits follow Git 2.39 (docs/decisions/0005). The pack holds at least what the
// client lacks, and only objects that its wants or their tags reach. If commit dates are skewed, it may
// hold some that the client has.
//
// Plan() decides everything, so a fetch that is too large or too unusual is declined before its first
// byte, and `git upload-pack` answers it. Memory grows with the number of objects that are not
// copied in runs, and with the largest one that must be compressed again.
//
// Used by one thread at a time. Pure except for the look-ups of its source.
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

  // Before the first Next(): the answer is only the pack.
  void OmitNegotiation() { head_.clear(); }

  // Returns about `bytes` more of the answer. Returns fewer, also none, after much work. Fails if an object
  // is damaged, or was removed since Plan(). REQUIRES: !done().
  Result<std::string> Next(std::size_t bytes);
  bool done() const { return head_.empty() && pack_ == nullptr; }

  // Whether the client gets a whole history.
  bool is_clone() const { return is_clone_; }
  // An estimate of what it holds until it is done, without one piece.
  std::uint64_t memory_bytes() const { return memory_bytes_; }
  // Returns the bytes that end a broken answer with this message. Empty if the protocol has none.
  std::string Abort(std::string_view message) const;

 private:
  FetchAnswer(std::unique_ptr<FetchSource> source, std::size_t band_bytes);

  const std::unique_ptr<FetchSource> source_;
  const std::size_t band_bytes_;
  bool is_clone_ = false;
  std::uint64_t memory_bytes_ = 0;
  std::string head_;  // Everything before the pack, until it is returned.
  std::unique_ptr<internal::PackStream> pack_;
};

}  // namespace quorate::objects
