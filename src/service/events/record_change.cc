#include "service/events/record_change.h"

#include <nlohmann/json.hpp>
#include <utility>

namespace quorate::service {

access::Event RepositoryEvent(std::string type, const RequestContext& context,
                              const cluster::Repository& repository,
                              const nlohmann::ordered_json& details) {
  return {
      .type = std::move(type),
      .author = context.author(),
      .scope = repository.name(),
      .partition = repository.partition(),
      .details = details.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace)};
}

}  // namespace quorate::service
