// Provider signs people in with OpenID Connect: the authorization code flow with PKCE (RFC 7636).
//
// An attempt has one secret, which the browser keeps in a cookie. State, nonce and code verifier derive from it, so any
// node can finish an attempt, and no node stores one.
//
// Safe from any thread. Callbacks run on any thread, also before the call returns.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "access/people.h"
#include "env/random.h"
#include "http_client/http_client.h"
#include "oidc/issuers.h"
#include "oidc/provider_options.h"

namespace quorate::oidc {

class Provider {
 public:
  static constexpr int kCallsMax = 64;  // Waiting or running. Further calls get kUnavailable.

  struct Deps {
    Issuers::Deps keys;      // `find_robot` and `fetch` are not used.
    env::StrandPool& calls;  // Waits for the provider. Stops before the pools of `keys`.
    env::Random& random;
    std::function<Result<http_client::Response>(const http_client::Request&)> send;  // fetch.h
  };
  Provider(ProviderOptions options, Deps deps);

  // Begins to read the keys, so that the log shows a wrong issuer before the first sign-in.
  void Start() { keys_.Start(); }
  const ProviderOptions& options() const { return options_; }

  struct Attempt {
    std::string secret;
    std::string url;  // Where the browser goes.
  };
  void Begin(Callback<Result<Attempt>> done);
  // The parameter `state` with which the browser returns. The caller compares it before Finish().
  static std::string StateOf(std::string_view secret);
  //   kInvalidArgument  the provider refuses the code or this client, or its ID token does not count
  //   kUnavailable      the provider does not answer
  void Finish(std::string secret, std::string code, Callback<Result<access::Person>> done);

 private:
  struct Endpoints {
    std::string authorization;
    std::string token;
    std::string user_info;
    bool takes_basic = true;  // Otherwise the client's secret goes into the form.
    std::chrono::nanoseconds expires{0};
  };
  struct Tokens {
    std::string id;
    std::string access;
  };

  Issuers::Deps KeyDeps();
  template <class T, class Work>
  void Call(Work work, Callback<Result<T>> done);
  std::string RedirectParameter() const;

  // These block.
  Result<Endpoints> FindEndpoints();
  Result<Attempt> NewAttempt();
  Result<Tokens> Redeem(const Endpoints& endpoints, std::string_view secret,
                        std::string_view code) const;
  Result<SignedToken> VerifyIdToken(std::string_view text, std::string_view secret);
  Status AddUserInfo(const std::string& url, const std::string& access_token,
                     nlohmann::json& claims) const;
  Result<access::Person> FindPerson(std::string_view secret, std::string_view code);

  const ProviderOptions options_;
  const Deps deps_;
  const IssuerOptions issuer_;
  Issuers keys_;  // Its own, so that an ID token is never the credential of a job.
  std::atomic<int> calls_{0};
  Mutex mutex_;
  std::optional<Endpoints> endpoints_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::oidc
