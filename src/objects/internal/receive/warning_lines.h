// WarningLines collects warnings for the user who pushes. It keeps the first lines, and counts the rest.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate::objects::internal {

class WarningLines {
 public:
  // Adds a line, which has no trailing newline.
  void Add(std::string_view line) {
    constexpr std::size_t kLinesMax = 50;
    count_ += 1;
    if (count_ <= kLinesMax) {
      lines_ += std::string(line) + "\n";
    } else {
      left_out_ += 1;
    }
  }

  bool empty() const { return count_ == 0; }
  std::string Text() const {
    return left_out_ == 0
               ? lines_
               : lines_ + "warning: " + std::to_string(left_out_) + " more are not shown\n";
  }

 private:
  std::string lines_;
  std::size_t count_ = 0;
  std::size_t left_out_ = 0;
};

}  // namespace quorate::objects::internal
