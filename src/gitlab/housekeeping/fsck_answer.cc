#include "gitlab/housekeeping/fsck_answer.h"

#include <fmt/format.h>

#include <string>

namespace quorate::gitlab {

Result<std::string> FsckAnswerOf(const cluster::CheckReport& report) {
  std::string damages;
  std::string gaps;
  bool has_checked = false;
  for (const cluster::CheckedReplica& replica : report.replicas) {
    const std::string& gap =
        replica.not_checked.empty() ? replica.found.incomplete : replica.not_checked;
    has_checked = has_checked || gap.empty() || replica.replaced;
    gaps += fmt::format("; node {}: {}", replica.node.value, gap);
    if (!replica.replaced) {
      for (const auto& damage : replica.found.damages) {
        damages += fmt::format("node {}: {}: {}\n", replica.node.value, damage.name, damage.reason);
      }
    }
  }
  if (damages.empty() && !has_checked) {
    return Error(Code::kUnavailable, "no replica was fully checked" + gaps);
  }
  return damages;
}

}  // namespace quorate::gitlab
