#include "oidc/issuers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace quorate::oidc {
namespace {

using std::chrono::nanoseconds;

constexpr std::chrono::seconds kPollInterval(10);
constexpr std::chrono::hours kReadEvery(1);
constexpr std::chrono::minutes kRetryEvery(1);  // After a failure.
constexpr std::chrono::seconds kPause(10);      // Between two reads that clients cause.
constexpr std::chrono::seconds kTimeout(30);    // Of a request.
constexpr std::size_t kWaitingMax = 1000;

constexpr const char* kTokens = "quorate_identity_tokens_total";
constexpr const char* kTokensHelp = "Identity tokens of other systems that clients have presented.";

// OpenID Connect Discovery 1.0, 4.
std::string DiscoveryUrl(std::string_view issuer) {
  return fmt::format("{}/.well-known/openid-configuration",
                     issuer.substr(0, issuer.find_last_not_of('/') + 1));
}

}  // namespace

Issuers::Issuers(std::vector<IssuerOptions> options, Deps deps)
    : deps_(std::move(deps)),
      accepted_(deps_.metrics.GetCounter(kTokens, kTokensHelp, {{"outcome", "accepted"}})),
      refused_(deps_.metrics.GetCounter(kTokens, kTokensHelp, {{"outcome", "refused"}})),
      failed_reads_(deps_.metrics.GetCounter(
          "quorate_identity_key_failures_total",
          "Attempts to read the keys of an issuer of identity tokens that failed.", {})),
      strand_(deps_.pool.NewStrand()) {
  for (IssuerOptions& issuer : options) {
    issuers_.push_back(std::make_unique<Issuer>(std::move(issuer)));
  }
}

Issuers::~Issuers() = default;

void Issuers::Start() {
  strand_->Post([this] { Poll(); });
}

std::shared_ptr<const KeySet> Issuers::KeysOf(Issuer& issuer) {
  const MutexLock lock(issuer.mutex);
  return issuer.keys;
}

void Issuers::Authenticate(std::string_view text, Done done) {
  Result<SignedToken> token = ParseSignedToken(text);
  if (!token) {
    refusals_.Add(RefusalLog::Cause::kForm, token.error());
    Answer(token.error(), std::move(done));
    return;
  }
  Verify(*std::move(token),
         [this, done = std::move(done)](const Result<SignedToken>& verified) mutable {
           Answer(verified ? FindRobot(*verified) : verified.error(), std::move(done));
         });
}

Issuers::Issuer* Issuers::FindIssuer(const SignedToken& token) const {
  const std::string name = TextOf(token.claims, "iss");
  const auto found = std::ranges::find_if(
      issuers_, [&name](const auto& issuer) { return issuer->options.issuer == name; });
  return found == issuers_.end() ? nullptr : found->get();
}

void Issuers::Verify(SignedToken token, Verified done) {
  Issuer* const found = FindIssuer(token);
  if (found == nullptr) {
    const Error unknown(
        Code::kInvalidArgument,
        fmt::format("this server does not know the issuer '{}' of the identity token",
                    Printable(TextOf(token.claims, "iss"))));
    refusals_.Add(RefusalLog::Cause::kIssuer, unknown);
    std::move(done)(unknown);
    return;
  }
  Issuer& issuer = *found;
  if (const auto keys = KeysOf(issuer); keys != nullptr && keys->HasKeyFor(token)) {
    std::move(done)(VerifyWith(issuer, *keys, std::move(token)));
    return;
  }
  strand_->Post([this, &issuer, waiting = Waiting{std::move(token), std::move(done)}]() mutable {
    Wait(issuer, std::move(waiting));
  });
}

void Issuers::Answer(Result<access::Caller> result, Done done) {
  (result ? accepted_ : refused_).Add();
  std::move(done)(std::move(result));
}

Result<SignedToken> Issuers::VerifyWith(const Issuer& issuer, const KeySet& keys,
                                        SignedToken token) {
  if (!keys.Verify(token)) {
    Error forged(Code::kInvalidArgument,
                 fmt::format("the identity token is not signed by {}", issuer.options.issuer));
    refusals_.Add(RefusalLog::Cause::kSignature, forged, issuer.options.issuer);
    return forged;
  }
  return token;
}

Result<access::Caller> Issuers::FindRobot(const SignedToken& token) {
  const Issuer* const found = FindIssuer(token);
  QUORATE_CHECK(found != nullptr);
  const Issuer& issuer = *found;
  const std::int64_t now = deps_.clock.WallUnix() / std::chrono::seconds(1);
  const Result<Job> job = ValidateClaims(issuer.options, token.claims, now);
  Result<access::Caller> robot =
      job ? deps_.find_robot(job->robot, job->name) : Result<access::Caller>(job.error());
  if (!robot) {
    // The issuer vouches for the claims, so an operator may want to know them.
    refusals_.Add(RefusalLog::Cause::kClaims, robot.error(), issuer.options.issuer,
                  NameOfJob(token.claims));
  }
  return robot;
}

// Verifies with the keys that there are. Runs on strand_. Git forgets a token that is refused for good. An unknown key is
// therefore a reason for that only after a read that has not found it.
Result<SignedToken> Issuers::VerifyNow(Issuer& issuer, SignedToken token) {
  const std::shared_ptr<const KeySet> keys = KeysOf(issuer);
  if (keys == nullptr || (!keys->HasKeyFor(token) && !issuer.missing.contains(token.key_id))) {
    return Error(
        Code::kUnavailable,
        fmt::format("the keys of {} could not be read just now; try again", issuer.options.issuer));
  }
  return VerifyWith(issuer, *keys, std::move(token));
}

void Issuers::Wait(Issuer& issuer, Waiting waiting) {
  const auto keys = KeysOf(issuer);
  const bool may_read = issuer.reading || deps_.clock.Monotonic() >= issuer.not_before;
  if ((keys != nullptr && keys->HasKeyFor(waiting.token)) || !may_read ||
      issuer.waiting.size() == kWaitingMax) {
    std::move(waiting.done)(VerifyNow(issuer, std::move(waiting.token)));
    return;
  }
  issuer.waiting.push_back(std::move(waiting));
  if (issuer.timeout == nullptr) {
    issuer.timeout =
        deps_.timers.After(kTimeout, *strand_, [this, &issuer] { AnswerWaiting(issuer); });
  }
  if (!issuer.reading) {
    issuer.not_before = deps_.clock.Monotonic() + kPause;
    BeginToRead(issuer);
  }
}

void Issuers::AnswerWaiting(Issuer& issuer) {
  issuer.timeout.reset();
  for (Waiting& waiting : std::exchange(issuer.waiting, {})) {
    std::move(waiting.done)(VerifyNow(issuer, std::move(waiting.token)));
  }
}

void Issuers::Poll() {
  for (const std::unique_ptr<Issuer>& issuer : issuers_) {
    if (deps_.clock.Monotonic() >= issuer->next) {
      BeginToRead(*issuer);
    }
  }
  timer_ = deps_.timers.After(kPollInterval, *strand_, [this] { Poll(); });
}

void Issuers::BeginToRead(Issuer& issuer) {
  if (std::exchange(issuer.reading, true)) {
    return;
  }
  issuer.missing.clear();
  deps_.reading.Post([this, &issuer] {
    strand_->Post([this, &issuer, keys = Read(issuer.options)]() mutable {
      OnRead(issuer, std::move(keys));
    });
  });
}

// Blocks.
Result<KeySet> Issuers::Read(const IssuerOptions& options) const {
  if (!options.keys_file.empty()) {
    return KeySet::Parse(QUORATE_TRY(deps_.files.ReadFile(options.keys_file)));
  }
  const nlohmann::json json = QUORATE_TRY(Discover(options));
  return KeySet::Parse(QUORATE_TRY(deps_.fetch(TextOf(json, "jwks_uri"), options.ca_file)));
}

Result<nlohmann::json> Issuers::Discover(const IssuerOptions& options) const {
  const std::string url = DiscoveryUrl(options.issuer);
  const std::string text = QUORATE_TRY(deps_.fetch(url, options.ca_file));
  auto json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || TextOf(json, "issuer") != options.issuer) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} does not describe the issuer {}", url, options.issuer));
  }
  return Result<nlohmann::json>(std::move(json));
}

void Issuers::OnRead(Issuer& issuer, Result<KeySet> keys) {
  const bool failed = !keys;
  issuer.reading = false;
  issuer.next =
      deps_.clock.Monotonic() + (keys ? nanoseconds(kReadEvery) : nanoseconds(kRetryEvery));
  if (keys) {
    if (issuer.failing || KeysOf(issuer) == nullptr) {
      deps_.logger.Info("keys of an issuer of identity tokens read",
                        {{"issuer", issuer.options.issuer}});
    }
    for (const Waiting& waiting : issuer.waiting) {
      if (!keys->HasKeyFor(waiting.token)) {
        issuer.missing.insert(waiting.token.key_id);
      }
    }
    const MutexLock lock(issuer.mutex);
    issuer.keys = std::make_shared<const KeySet>(*std::move(keys));
  } else {
    failed_reads_.Add();
    if (!issuer.failing) {
      deps_.logger.Warn("keys of an issuer of identity tokens cannot be read; the former ones stay",
                        {{"issuer", issuer.options.issuer}, {"reason", keys.error().message()}});
    }
  }
  issuer.failing = failed;
  AnswerWaiting(issuer);
}

}  // namespace quorate::oidc
