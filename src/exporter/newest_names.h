// NewestNames keeps the names of the newest whole catalog that was exported to a folder. They stay on disk, in one small
// file for each partition. Const calls are safe from any thread; calls block.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"
#include "exporter/receipt.h"

namespace quorate::exporter {

class NewestNames {
 public:
  struct Entry {
    std::string name{};
    std::string lineage{};
  };
  using Visit = std::function<void(PartitionId, const Entry&)>;
  using List = std::function<Status(const Visit&)>;

  // Each source has its own folder below `root`.
  NewestNames(const std::string& root, const std::string& source, env::FileSystem& files);

  const CatalogVersion& version() const { return version_; }
  // Does nothing unless `version` is newer. The caller removes the new folder `scratch`.
  Status Update(const CatalogVersion& version, const List& list, const std::string& scratch);
  // The name that a repository has now. That is `name` unless these names know better. Nothing: it no longer exists.
  Result<std::optional<Entry>> Find(const std::string& name, const Edition& edition) const;

 private:
  env::FileSystem& files_;
  const std::string folder_;
  CatalogVersion version_;
};

}  // namespace quorate::exporter
