// FetchAnswer: answers a fetch without a process, with the negotiation, the shallow commits and the pack.
//
// The negotiation and the shallow commits follow Git 2.39 (docs/decisions/0005). The pack holds at least what the
// client lacks, and only objects that its wants or their tags reach. If commit dates are skewed, it may
// hold some that the client has.
//
// Plan() decides everything, so a fetch that is too large or too unusual is declined before its first
// byte, and `git upload-pack` answers it. Memory grows with the number of objects, not with their size.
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
#include "objects/fetch_source.h"

namespace quorate::objects {

namespace internal {
class PackStream;
}

// `peeled` is the object that an annotated tag finally names.
using VisitTag = std::function<void(const git::ObjectId& tag, const git::ObjectId& peeled)>;
// Visits the annotated tags below refs/tags/.
using ForEachTag = std::function<Status(const VisitTag&)>;

struct FetchLimits {
  // Objects that are looked at, whether they are sent or only compared with.
  std::uint32_t objects_max = 1024;
  // Without a depth or a commit in common a whole history is to be sent, which is seldom small: giving
  // up must cost less.
  std::uint32_t clone_objects_max = 64;
  // Commits that are sent. With more, Git's bitmaps are faster than comparing trees.
  std::uint32_t commits_max = 5000;
  std::uint64_t bytes_max = 4 << 20;  // Of the commits, trees and tags that are read.
};

class FetchAnswer {
 public:
  //   kResourceExhausted   the fetch exceeds `objects_max` or `bytes_max`
  //   kInvalidArgument     only Git should answer: the fetch exceeds another limit, needs a large object to be
  //                        compressed again, or wants nothing, a tree, or a tag of something other than a commit
  //   kNotFound            an object does not exist
  //   otherwise            the error of `source` or `for_each_tag`
  // Calls `for_each_tag` only if tags may be part of the answer.
  static Result<std::unique_ptr<FetchAnswer>> Plan(git::ObjectFormat format,
                                                   const git::FetchArguments& arguments,
                                                   std::unique_ptr<FetchSource> source,
                                                   const ForEachTag& for_each_tag,
                                                   const FetchLimits& limits);
  ~FetchAnswer();

  // Returns about `bytes` more of the answer. Returns fewer, also none, after much work. Fails if an object
  // is damaged, or was removed since Plan(). REQUIRES: !done().
  Result<std::string> Next(std::size_t bytes);
  bool done() const { return head_.empty() && pack_ == nullptr; }

  // Whether the client gets a whole history.
  bool is_clone() const { return is_clone_; }
  // Returns the bytes that end a broken answer with this message. Empty if the protocol has none.
  std::string Abort(std::string_view message) const;

 private:
  FetchAnswer(std::unique_ptr<FetchSource> source, std::size_t band_bytes);

  const std::unique_ptr<FetchSource> source_;
  const std::size_t band_bytes_;
  bool is_clone_ = false;
  std::string head_;  // Everything before the pack, until it is returned.
  std::unique_ptr<internal::PackStream> pack_;
};

}  // namespace quorate::objects
