// SmallBlobReader reads the blobs of a history that are small enough for LFS pointers, from two `git` processes in a pipe.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace quorate::git {

class SmallBlobReader {
 public:
  using OnBlob = std::function<Status(std::string_view path, std::string_view content)>;

  // The first process reads revisions, one a line.
  static std::vector<std::string> ListArguments();
  static std::vector<std::string> ReadArguments();

  explicit SmallBlobReader(OnBlob on_blob) : on_blob_(std::move(on_blob)) {}

  // Takes the next output of the second process. Fails like `on_blob`.
  Status Feed(std::string_view piece);
  // The id of a blob that Git could not read, or "". The first process fails only if its file is absent.
  const std::string& unreadable() const { return unreadable_; }

 private:
  Result<bool> TakeBlob(std::string_view& rest);

  OnBlob on_blob_;
  std::string held_;
  std::string unreadable_;
};

}  // namespace quorate::git
