#include "cli/cluster/fetch_status.h"

namespace quorate::cli {

Result<Json> FetchCluster(ApiClient& client) {
  return Ask(client, "GET", "/api/v1/cluster?summary=true&mirrors=false");
}

Result<Json> FetchClusterAndMirrors(ApiClient& client) {
  return Ask(client, "GET", "/api/v1/cluster?summary=true");
}

Result<Json> FetchClusterAndHealth(ApiClient& client) {
  return Ask(client, "GET", "/api/v1/cluster?summary=true&mirrors=false&health=true");
}

}  // namespace quorate::cli
