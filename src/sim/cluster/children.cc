#include "sim/cluster/children.h"

#include <algorithm>
#include <thread>

namespace quorate::sim {

Result<std::unique_ptr<env::Child>> SimulatedChildren::Launch(const env::ChildOptions& options) {
  const bool walks = std::ranges::count(options.argv, "rev-list") > 0;
  std::this_thread::sleep_for(walks ? times_.walk : times_.any);
  return real_.Launch(options);
}

}  // namespace quorate::sim
