// NearestName finds the name that a mistyped one probably stands for.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate {

class NearestName {
 public:
  explicit NearestName(std::string_view typed);

  void Offer(std::string_view name);
  // Empty: every name differs in more than letter case and two characters, or one in a very short name.
  const std::string& name() const { return nearest_; }

 private:
  const std::string typed_;
  std::size_t distance_end_;
  std::string nearest_;
};

}  // namespace quorate
