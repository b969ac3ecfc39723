// Issuers finds out which robot has shown an identity token of another system, such as a CI service.
//
//   a token whose key is known    is answered at once
//   a token with another key      waits while the keys are read again, for 30 seconds at most
//
// The keys are read every hour, and for an unknown key at most once in ten seconds. If that fails,
// the former keys stay.
//
// Safe from any thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "access/access_table.h"
#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/strand.h"
#include "oidc/issuer.h"
#include "oidc/refusal_log.h"
#include "oidc/signed_token.h"

namespace quorate::oidc {

class Issuers {
 public:
  // All outlive it.
  struct Deps {
    env::StrandPool& pool;     // For its strand, which never blocks. Stops before the object ends.
    env::StrandPool& reading;  // For reading keys, which blocks. Stops before `pool`.
    env::Timers& timers;
    const env::Clock& clock;
    env::FileSystem& files;
    env::Logger& logger;
    env::Metrics& metrics;
    // access::AccessTable::FindRobot()
    std::function<Result<access::Caller>(const std::string& robot, const std::string& job)>
        find_robot;
    // oidc/fetch.h
    std::function<Result<std::string>(const std::string& url, const std::string& ca_file)> fetch;
  };
  using Done = Callback<Result<access::Caller>>;

  // REQUIRES: no two options have the same issuer. For Authenticate(), CheckIssuer() accepts them.
  Issuers(std::vector<IssuerOptions> options, Deps deps);
  ~Issuers();

  Issuers(const Issuers&) = delete;
  Issuers& operator=(const Issuers&) = delete;

  // Begins to read the keys.
  void Start();

  bool HasIssuerOf(const SignedToken& token) const { return FindIssuer(token) != nullptr; }

  // `done` gets the robot. It runs on any thread, also before this returns.
  //   kInvalidArgument   the token does not count; the message says why
  //   kUnavailable       its key is unknown, and the keys of its issuer could not be read just now
  void Authenticate(std::string_view token, Done done);
  // The same, but checks only the issuer and the signature.
  using Verified = Callback<Result<SignedToken>>;
  void Verify(SignedToken token, Verified done);

  // Reads the document with which an issuer describes itself. Blocks.
  Result<nlohmann::json> Discover(const IssuerOptions& options) const;

 private:
  struct Waiting {
    SignedToken token;
    Verified done;
  };
  struct Issuer {
    explicit Issuer(IssuerOptions given) : options(std::move(given)) {}

    const IssuerOptions options;
    Mutex mutex;  // Guards keys.
    std::shared_ptr<const KeySet> keys QUORATE_GUARDED_BY(mutex);

    // Used on strand_ alone.
    bool reading = false;
    bool failing = false;
    std::chrono::nanoseconds next{0};        // When the keys are read again.
    std::chrono::nanoseconds not_before{0};  // They are not read again for an unknown key.
    std::vector<Waiting> waiting{};
    std::set<std::string> missing{};  // Ids of keys that the last read has looked for in vain.
    std::unique_ptr<env::Timer> timeout{};
  };

  static std::shared_ptr<const KeySet> KeysOf(Issuer& issuer);
  Issuer* FindIssuer(const SignedToken& token) const;
  Result<access::Caller> FindRobot(const SignedToken& token);
  Result<SignedToken> VerifyWith(const Issuer& issuer, const KeySet& keys, SignedToken token);
  Result<SignedToken> VerifyNow(Issuer& issuer, SignedToken token);
  void Answer(Result<access::Caller> result, Done done);
  void Wait(Issuer& issuer, Waiting waiting);
  void AnswerWaiting(Issuer& issuer);
  void Poll();
  void BeginToRead(Issuer& issuer);
  Result<KeySet> Read(const IssuerOptions& options) const;
  void OnRead(Issuer& issuer, Result<KeySet> keys);

  const Deps deps_;
  RefusalLog refusals_{deps_.clock, deps_.logger};
  env::Counter& accepted_;
  env::Counter& refused_;
  env::Counter& failed_reads_;
  const std::unique_ptr<env::Strand> strand_;  // Outlives the timers.
  std::vector<std::unique_ptr<Issuer>> issuers_;
  std::unique_ptr<env::Timer> timer_;  // Used on strand_ alone.
};

}  // namespace quorate::oidc
