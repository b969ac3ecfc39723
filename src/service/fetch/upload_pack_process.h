// UploadPackProcess: a `git upload-pack` that answers one fetch request on a view (view_cache.h).
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "git/protocol/protocol.h"
#include "service/fetch/view_cache.h"
#include "service/service_child.h"
#include "service/services.h"

namespace quorate::service {

// Belongs to one strand. Destroying it kills the process (service_child.h).
class UploadPackProcess {
 public:
  using View = std::shared_ptr<const ViewCache::View>;

  // Returns a view with everything that was committed before this call and that `fetch` needs (fetch_views.h). Fails like
  // ReadRepository().
  static Awaitable<Result<View>> FindView(const Services& services, cluster::Repository& repository,
                                          std::optional<std::string_view> fetch);

  // REQUIRES: `view` is one of `repository`.
  static Awaitable<Result<std::unique_ptr<UploadPackProcess>>> Start(const Services& services,
                                                                     RepositoryHandle repository,
                                                                     View view,
                                                                     git::ProtocolVersion version,
                                                                     env::ChildLimits limits);

  ServiceChild& child() { return *child_; }

 private:
  UploadPackProcess(RepositoryHandle repository, View view,
                    objects::ObjectStore::GitHold objects_hold, std::unique_ptr<ServiceChild> child)
      : repository_(std::move(repository)),
        view_(std::move(view)),
        objects_hold_(std::move(objects_hold)),
        child_(std::move(child)) {}

  const RepositoryHandle repository_;
  const View view_;
  const objects::ObjectStore::GitHold objects_hold_;  // Until the process has ended.
  const std::unique_ptr<ServiceChild> child_;
};

}  // namespace quorate::service
