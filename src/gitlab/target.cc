#include "gitlab/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "gitlab/errors.h"
#include "gitlab/names.h"

namespace quorate::gitlab {

Status CheckComplete(const gitaly::Repository& repository) {
  if (repository.ByteSizeLong() == 0) {
    return Invalid("repository not set");
  }
  if (repository.storage_name().empty() || repository.relative_path().empty()) {
    return Invalid(repository.storage_name().empty() ? "storage name not set"
                                                     : "repository path not set");
  }
  return Ok();
}

bool IsOwnStorage(const GitLabOptions& options, const gitaly::Repository& repository) {
  return std::ranges::count(options.storages, repository.storage_name()) > 0;
}

Result<std::string> NameOfTarget(const GitLabOptions& options,
                                 const gitaly::Repository& repository) {
  QUORATE_TRY(CheckComplete(repository));
  if (!IsOwnStorage(options, repository)) {
    return Invalid(fmt::format("storage name not found: gitlab.storages lacks '{}'",
                               repository.storage_name()));
  }
  Result<std::string> name = NameOf(repository.storage_name(), repository.relative_path());
  return name ? std::move(name) : Invalid(name.error().message());
}

}  // namespace quorate::gitlab
