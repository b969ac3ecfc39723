// Collects the flaws of one object, in the words of `git fsck`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/fsck_levels.h"

namespace quorate::git::internal {

class Flaws {
 public:
  // `levels` outlive it.
  explicit Flaws(const FsckLevels& levels) : levels_(levels) {}

  // Records a flaw unless its level is kIgnore. Returns whether it refuses the object.
  bool Found(FsckId id, std::string_view what);

  // The first flaws that do not refuse the object, as "<id>: <what>", in order.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // The first flaw that refuses the object. REQUIRES: Found() returned true.
  const Error& error() const { return *error_; }

 private:
  const FsckLevels& levels_;
  std::vector<std::string> warnings_;
  std::optional<Error> error_;
};

}  // namespace quorate::git::internal
