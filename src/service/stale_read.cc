#include "service/stale_read.h"

#include <memory>
#include <utility>

#include "service/wrapped_repository.h"

namespace quorate::service {
namespace {

class StaleRepository final : public WrappedRepository {
 public:
  using WrappedRepository::WrappedRepository;
};

}  // namespace

std::optional<std::chrono::seconds> AllowStaleRead(const Services& services,
                                                   const RequestContext& context,
                                                   RepositoryHandle& repository) {
  if (!context.may_be_stale) {
    return std::nullopt;
  }
  cluster::Node& node = services.deps.node;
  auto age = repository == nullptr ? std::nullopt
                                   : node.membership().FindStaleAge(repository->transactions());
  if (age) {
    repository = std::make_shared<StaleRepository>(std::move(repository));
  } else {
    age = node.membership().FindStaleAge(node.meta());  // The name may lead elsewhere by now.
  }
  if (age) {
    services.deps.metrics
        .GetCounter("quorate_stale_reads_total", "Requests that were admitted without a majority",
                    {})
        .Add();
  }
  return age;
}

bool ReadsStale(const cluster::Repository& repository) {
  return WrappedRepository::Find<StaleRepository>(repository) != nullptr;
}

}  // namespace quorate::service
