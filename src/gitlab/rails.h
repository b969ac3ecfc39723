// Rails: the client of GitLab's internal API.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "gitlab/rails_route.h"
#include "http_client/async_client.h"
#include "service/push/push_gate.h"

namespace quorate::gitlab {

// What GitLab learns of a write.
struct WriteNotice {
  std::string gl_repository{};
  std::string gl_id{};           // "user-N", "key-N" or "username-NAME".
  std::string client_context{};  // In Base64, as the client sent it.
  std::string changes{};         // Lines "OLD NEW NAME".
  std::vector<std::string> push_options{};
  // Only GitLab's logs need these, and they are not stored.
  std::string correlation_id{};
  std::string remote_ip{};
  // Only custom hooks need these.
  std::string gl_username{};
  std::string gl_protocol{};
  std::string gl_project_path{};
  bool has_custom_hooks = false;  // For `post-receive`.
  Lsn lsn{};                      // Of the write's entry, once it is committed.
};

struct AccessQuestion {
  std::string protocol;  // "http", "ssh" or "web".
  std::string relative_path;
  std::string quarantine{};  // Its handle; empty if the push has no objects.
};

// Why GitLab does not let a write continue, or could not be asked.
struct Denial {
  std::string message;
  bool is_rate_limited = false;  // The HTTP status was 429.
};
using RailsVerdict = std::optional<Denial>;  // Nothing: the write may continue.

struct Delivery {
  enum class End : std::uint8_t {
    kDelivered,
    kNotReached,  // GitLab has done nothing. It is safe to repeat.
    kFailed,      // GitLab may have begun its work.
  };
  End end = End::kFailed;
  std::string text{};  // GitLab's messages for the person who pushes, or the reason of the failure.
};

// Safe from any thread. Callbacks run on any thread, and must not block.
class Rails {
 public:
  // Without a route nothing is sent. `clock` and `metrics` outlive it.
  Rails(std::optional<RailsRoute> route, std::string secret, const env::Clock& clock,
        env::Metrics& metrics);

  // /allowed and /pre_receive. Every failure is a refusal.
  void Allow(const WriteNotice& notice, const AccessQuestion& question,
             Callback<RailsVerdict> done);
  void Confirm(const WriteNotice& notice, Callback<RailsVerdict> done);
  // /post_receive, once.
  void Tell(const WriteNotice& notice, Callback<Delivery> done);

  // Fails all requests, also later ones. Blocks.
  void Stop() { client_.Stop(); }

 private:
  void Post(const std::string& endpoint, const WriteNotice& notice, std::string body,
            http_client::AsyncClient::Done done);

  const std::optional<RailsRoute> route_;
  const std::string secret_;
  const env::Clock& clock_;
  env::Metrics& metrics_;
  http_client::AsyncClient client_;
};

}  // namespace quorate::gitlab
