#include "git/internal/flaws.h"

#include <algorithm>
#include <utility>

namespace quorate::git::internal {
namespace {

constexpr std::size_t kWhatBytesMax = 200;
constexpr std::size_t kWarningsMax = 1000;  // A tree can have a flaw in each entry.

// The text may quote the object, and terminals show it.
bool IsControl(char c) {
  return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
}

}  // namespace

bool Flaws::Found(FsckId id, std::string_view what) {
  const FsckLevel level = levels_.Of(id);
  if (level == FsckLevel::kIgnore) {
    return false;
  }
  std::string text = std::string(id.text()) + ": " + std::string(what.substr(0, kWhatBytesMax));
  std::ranges::replace_if(text, IsControl, '?');
  if (level == FsckLevel::kWarn) {
    if (warnings_.size() < kWarningsMax) {
      warnings_.push_back(std::move(text));
    }
    return false;
  }
  if (!error_) {
    error_.emplace(Code::kInvalidArgument, std::move(text));
  }
  return true;
}

}  // namespace quorate::git::internal
