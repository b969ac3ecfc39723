// Quarantines: the pushes that wait for GitLab's verdict on this node, by the handles with which GitLab reads them.
//
// A handle looks like a directory, "objects/quarantine-NODE-RANDOM", but never is one.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/mutex.h"
#include "env/random.h"
#include "objects/quarantine_reader.h"
#include "service/services.h"

namespace quorate::gitlab {

struct Quarantine {
  service::RepositoryHandle repository;
  std::shared_ptr<objects::QuarantineReader> objects;
};

// Safe from any thread.
class Quarantines {
 public:
  Quarantines(NodeId self, env::Random& random) : self_(self), random_(random) {}

  // Nothing: it is not a handle.
  static std::optional<NodeId> NodeOf(std::string_view handle);

  std::string Add(Quarantine quarantine);
  void Remove(const std::string& handle);
  std::optional<Quarantine> Find(const std::string& handle) const;
  bool IsEmpty() const;

 private:
  const NodeId self_;
  env::Random& random_;
  mutable Mutex mutex_;
  std::map<std::string, Quarantine> by_handle_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::gitlab
