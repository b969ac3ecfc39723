// BucketCredentials finds the credentials for a bucket where the tools of AWS do. The first source that is set counts:
//
//   a file                 its profile $AWS_PROFILE, else [default], else the first one
//   the environment        $AWS_ACCESS_KEY_ID, $AWS_SECRET_ACCESS_KEY, $AWS_SESSION_TOKEN
//   a web identity         $AWS_WEB_IDENTITY_TOKEN_FILE and $AWS_ROLE_ARN, exchanged at STS
//   a container endpoint   $AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or _FULL_URI
//
// Files are read each time, because they may be replaced. The last two sources give credentials that expire; these are
// renewed five minutes before. Safe from any thread; calls block.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "http_client/http_client.h"

namespace quorate::archive {

struct Credentials {
  std::string id{};
  std::string secret{};
  // The session token, or empty if there is none.
  std::string token{};
  std::chrono::system_clock::time_point expires{};
};

// Returns an empty string if the variable is not set.
std::string EnvironmentVariable(const char* name);

class BucketCredentials {
 public:
  struct Options {
    std::string file{};
    std::string region{};
    std::string ca_file{};
    std::function<std::string(const char* name)> environment = EnvironmentVariable;
    std::stop_token cancelled{};
  };
  // `files` must outlive this object.
  BucketCredentials(Options options, env::FileSystem& files)
      : options_(std::move(options)), files_(files) {}

  // Fails with kInvalidArgument if no source has credentials or the source refuses, and with
  // kUnavailable if the source is busy or does not answer.
  Result<Credentials> Find();
  // Drops the cached credentials, so that the next Find() renews them. Call it when the service
  // reports that they have expired.
  void Forget();
  // Returns whether the source of the credentials has ever answered with a temporary error, which
  // shows that its address is not mistyped.
  bool was_busy() const { return was_busy_; }

 private:
  Result<Credentials> ReadFile() const;
  Result<Credentials> Renew() const;
  Result<Credentials> AskForWebIdentity() const;
  Result<Credentials> AskContainer() const;
  Result<std::string> Ask(http_client::Request request, bool use_proxy) const;
  Result<std::string> ReadToken(const std::string& path) const;

  const Options options_;
  env::FileSystem& files_;
  mutable std::atomic<bool> was_busy_{false};
  Mutex mutex_;  // Held during a renewal, so that there is one at a time.
  std::optional<Credentials> renewed_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
