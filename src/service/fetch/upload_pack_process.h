// UploadPackProcess: a `git upload-pack` that answers one fetch request on a view (view_cache.h).
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "git/protocol/protocol.h"
#include "objects/damage_watch.h"
#include "service/admission/caller_pool.h"
#include "service/fetch/output_check.h"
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
  static Awaitable<Result<std::unique_ptr<UploadPackProcess>>> Start(
      const Services& services, RepositoryHandle repository, View view,
      git::ProtocolVersion version, env::ChildLimits limits, net::Client& client);

  // For its input and stderr.
  ServiceChild& child() { return *child_; }
  // As in ServiceChild. If the output has a damaged object, that is reported, and the process fails.
  Awaitable<std::string_view> ReadOutput();
  Awaitable<std::size_t> ReadOutput(std::span<char> buffer);
  // Returns the exit status. `errors` is the stderr, and gets the reason if the output was damaged. After any other
  // failure the store is examined.
  Awaitable<int> Wait(std::string& errors);

 private:
  UploadPackProcess(RepositoryHandle repository, View view,
                    objects::ObjectStore::GitHold objects_hold, std::unique_ptr<ServiceChild> child,
                    CallerPool pool)
      : repository_(std::move(repository)),
        view_(std::move(view)),
        objects_hold_(std::move(objects_hold)),
        child_(std::move(child)),
        pool_(std::move(pool)) {}

  Awaitable<bool> MayPass(std::string_view output);

  const RepositoryHandle repository_;
  const View view_;
  const objects::ObjectStore::GitHold objects_hold_;  // Until the process has ended.
  const std::unique_ptr<ServiceChild> child_;
  CallerPool pool_;
  OutputCheck check_{repository_->format(), repository_->objects().damage().NewIdCheck()};
  bool is_damaged_ = false;
};

}  // namespace quorate::service
