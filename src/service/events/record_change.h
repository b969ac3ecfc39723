// Records the changes of a repository that commit in its own partition, in the feed of events.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "access/events.h"
#include "cluster/common/repository.h"
#include "cluster/meta/event_feed.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

access::Event RepositoryEvent(std::string type, const RequestContext& context,
                              const cluster::Repository& repository,
                              const nlohmann::ordered_json& details);

// Returns the result of `change`, or the error of EventFeed::RecordAround(). GitLab keeps its own
// record of the settings of its repositories. Blocks.
template <class T>
Result<T> RecordChange(const Services& services, const RequestContext& context, access::Event event,
                       const std::function<Result<T>()>& change) {
  if (context.is_gitlab) {
    return change();
  }
  std::optional<Result<T>> result;
  QUORATE_TRY(services.deps.node.metadata().events.RecordAround(
      std::move(event), [&] { return cluster::OutcomeOfChange(result.emplace(change())); }));
  QUORATE_CHECK(result.has_value());
  return *std::move(result);
}

}  // namespace quorate::service
