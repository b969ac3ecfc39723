// Parses what precedes the pack of a bundle (gitformat-bundle). Pure and incremental.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::git {

struct BundleHeader {
  std::vector<ObjectId> prerequisites{};
  std::vector<std::pair<std::string, ObjectId>>
      refs{};  // Names are unchecked, and one may be HEAD.
};

class BundleHeaderParser {
 public:
  static constexpr std::size_t kLinesMax = 1'000'000;

  explicit BundleHeaderParser(ObjectFormat format) : format_(format) {}

  // Removes bytes from `input` until the header is complete.
  //   kInvalidArgument     it is malformed, or for another object format or a partial clone
  //   kResourceExhausted   it has too many lines, or too long ones
  Status Feed(std::string_view& input);
  bool complete() const { return complete_; }
  const BundleHeader& header() const { return header_; }

 private:
  Status OnLine(std::string_view line);

  const ObjectFormat format_;
  ObjectFormat declared_ = ObjectFormat::kSha1;
  BundleHeader header_;
  std::string line_;
  std::size_t lines_ = 0;
  std::size_t bytes_ = 0;
  bool complete_ = false;
};

}  // namespace quorate::git
