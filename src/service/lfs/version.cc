#include "service/lfs/version.h"

#include <fmt/format.h>

#include "cluster/common/versions.h"

namespace quorate::service {

Status RequireLfsVersion(cluster::Node& node) {
  Status raised = node.RequireVersion(cluster::kVersionOfMovingIn);
  if (raised || raised.error().code() != Code::kUnavailable) {
    return raised;
  }
  return Error(Code::kPermissionDenied,
               fmt::format("Git LFS cannot be used yet: {}", raised.error().message()));
}

}  // namespace quorate::service
