#include "base/nearest_name.h"

#include <algorithm>
#include <cctype>

#include "base/edit_distance.h"

namespace quorate {
namespace {

std::string WithoutCapitals(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return lower;
}

}  // namespace

NearestName::NearestName(std::string_view typed)
    : typed_(WithoutCapitals(typed)), distance_end_(typed.size() < 4 ? 2 : 3) {
}

void NearestName::Offer(std::string_view name) {
  constexpr std::size_t kBytesMax = 100;  // The comparison is quadratic.
  if (name.size() > kBytesMax || name.size() >= typed_.size() + distance_end_ ||
      typed_.size() >= name.size() + distance_end_) {
    return;
  }
  if (const std::size_t distance = EditDistance(typed_, WithoutCapitals(name));
      distance < distance_end_) {
    distance_end_ = distance;
    nearest_ = name;
  }
}

}  // namespace quorate
