// ConfigOverlay: variables that hold for one request on top of a repository's configuration, like `git -c`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "git/config/repository_config.h"
#include "service/services.h"

namespace quorate::service {

// Immutable.
class ConfigOverlay {
 public:
  // Each setting is "NAME=VALUE". kInvalidArgument: a repository could not have one of them.
  static Result<std::shared_ptr<const ConfigOverlay>> Parse(
      const std::vector<std::string>& settings);

  const std::vector<git::ConfigEntry>& entries() const { return entries_; }
  // Differs between overlays that differ. It is part of every key of a cache.
  const std::string& key() const { return key_; }
  // Its values follow those of `entries`.
  void AddTo(std::vector<git::ConfigEntry>& entries) const;

 private:
  std::vector<git::ConfigEntry> entries_;
  std::string key_;
};

// Returns the same repository, for pushes and fetches that obey the overlay.
RepositoryHandle WithOverlay(RepositoryHandle repository,
                             std::shared_ptr<const ConfigOverlay> overlay);
// Null unless the repository is from WithOverlay().
const ConfigOverlay* OverlayOf(const cluster::Repository& repository);

}  // namespace quorate::service
