#include "oidc/provider.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "access/tokens.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/hmac.h"
#include "base/percent.h"
#include "env/wait.h"
#include "oidc/fetch.h"
#include "oidc/person_claims.h"

namespace quorate::oidc {
namespace {

constexpr std::size_t kIdTokenBytesMax = 256 << 10;  // It may list many groups.
constexpr std::chrono::minutes kEndpointsLifetime(10);

std::string DeriveFromSecret(std::string_view secret, std::string_view purpose) {
  return Base64Url(HmacSha256(secret, purpose));
}

bool FitsInHeader(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

bool OffersBasic(const nlohmann::json& description) {
  const auto methods = description.find("token_endpoint_auth_methods_supported");
  return methods == description.end() ||
         std::ranges::find(*methods, nlohmann::json("client_secret_basic")) != methods->end();
}

Error RefusalOfCode(int status, const nlohmann::json& answer) {
  const std::string error = TextOf(answer, "error");
  const std::string detail = TextOf(answer, "error_description");
  return Error(status >= 500 ? Code::kUnavailable : Code::kInvalidArgument,
               fmt::format("the provider gave no ID token (HTTP {} {}{}{}); {}", status,
                           Printable(error), detail.empty() ? "" : ": ", Printable(detail),
                           status == 401 || error.ends_with("_client")
                               ? "an administrator must check sign_in.client_id and the secret"
                               : "try again"));
}

}  // namespace

Provider::Provider(ProviderOptions options, Deps deps)
    : options_(std::move(options)),
      deps_(std::move(deps)),
      issuer_{.issuer = options_.issuer, .audience = options_.client_id},
      keys_({issuer_}, KeyDeps()) {
}

Issuers::Deps Provider::KeyDeps() {
  Issuers::Deps keys = deps_.keys;
  keys.fetch = [this](const std::string& url, const std::string& /*ca_file*/) {
    Result<http_client::Response> response = deps_.send({.url = url});
    // Django OAuth Toolkit 1.7 serves its description only with a final slash.
    if (response && (response->status == 301 || response->status == 404) &&
        url.ends_with("/openid-configuration")) {
      response = deps_.send({.url = url + "/"});
    }
    return BodyOf(url, std::move(response));
  };
  return keys;
}

template <class T, class Work>
void Provider::Call(Work work, Callback<Result<T>> done) {
  if (++calls_ > kCallsMax) {
    --calls_;
    std::move(done)(
        Error(Code::kUnavailable, "too many sign-ins wait for the provider; try again"));
    return;
  }
  deps_.calls.Post([this, work = std::move(work), done = std::move(done)]() mutable {
    Result<T> result = work();
    --calls_;
    std::move(done)(std::move(result));
  });
}

void Provider::Begin(Callback<Result<Attempt>> done) {
  Call<Attempt>([this] { return NewAttempt(); }, std::move(done));
}

void Provider::Finish(std::string secret, std::string code, Callback<Result<access::Person>> done) {
  Call<access::Person>([this, secret = std::move(secret),
                        code = std::move(code)] { return FindPerson(secret, code); },
                       std::move(done));
}

std::string Provider::StateOf(std::string_view secret) {
  return DeriveFromSecret(secret, "state");
}

std::string Provider::RedirectParameter() const {
  return "redirect_uri=" + PercentEncode(options_.server_url + "/api/v1/session/callback");
}

Result<Provider::Endpoints> Provider::FindEndpoints() {
  const std::chrono::nanoseconds now = deps_.keys.clock.Monotonic();
  {
    const MutexLock lock(mutex_);
    if (endpoints_ && now < endpoints_->expires) {
      return *endpoints_;
    }
  }
  const nlohmann::json description = QUORATE_TRY(keys_.Discover(issuer_));
  Endpoints found{.authorization = TextOf(description, "authorization_endpoint"),
                  .token = TextOf(description, "token_endpoint"),
                  .user_info = TextOf(description, "userinfo_endpoint"),
                  .takes_basic = OffersBasic(description),
                  .expires = now + kEndpointsLifetime};
  if (!FitsInHeader(found.authorization) || found.token.empty()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} does not offer the authorization code flow", options_.issuer));
  }
  const MutexLock lock(mutex_);
  endpoints_ = found;
  return found;
}

Result<Provider::Attempt> Provider::NewAttempt() {
  const Endpoints endpoints = QUORATE_TRY(FindEndpoints());
  std::string secret = access::MakeSecret(deps_.random);
  std::string url = fmt::format(
      "{}{}response_type=code&client_id={}&{}&scope={}&state={}&nonce={}"
      "&code_challenge={}&code_challenge_method=S256",
      endpoints.authorization, !endpoints.authorization.contains('?') ? '?' : '&',
      PercentEncode(options_.client_id), RedirectParameter(), PercentEncode(options_.scopes),
      StateOf(secret), DeriveFromSecret(secret, "nonce"),
      Base64Url(Sha256(DeriveFromSecret(secret, "verifier")).view()));
  return Attempt{.secret = std::move(secret), .url = std::move(url)};
}

// RFC 6749, 2.3.1 and 4.1.3.
Result<Provider::Tokens> Provider::Redeem(const Endpoints& endpoints, std::string_view secret,
                                          std::string_view code) const {
  http_client::Request request{
      .method = "POST",
      .url = endpoints.token,
      .headers = {"Content-Type: application/x-www-form-urlencoded", "Accept: application/json"}};
  std::string form =
      fmt::format("grant_type=authorization_code&code={}&{}&code_verifier={}", PercentEncode(code),
                  RedirectParameter(), DeriveFromSecret(secret, "verifier"));
  const std::string id = PercentEncode(options_.client_id);
  const std::string password = PercentEncode(options_.client_secret);
  if (!password.empty() && endpoints.takes_basic) {
    request.headers.push_back("Authorization: Basic " + Base64Encode(id + ":" + password));
  } else {
    form += "&client_id=" + id + (password.empty() ? "" : "&client_secret=" + password);
  }
  request.body = form;
  const http_client::Response response = QUORATE_TRY(deps_.send(request));
  const auto answer = nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  Tokens tokens{.id = TextOf(answer, "id_token"), .access = TextOf(answer, "access_token")};
  if (!response.ok() || tokens.id.empty()) {
    return RefusalOfCode(response.status, answer);
  }
  return tokens;
}

// OpenID Connect Core 1.0, 3.1.3.7.
Result<SignedToken> Provider::VerifyIdToken(std::string_view text, std::string_view secret) {
  env::Future<Result<SignedToken>> verified;
  SignedToken parsed = QUORATE_TRY(ParseSignedToken(text, kIdTokenBytesMax));
  keys_.Verify(std::move(parsed), verified.NewCallback());
  SignedToken token = QUORATE_TRY(verified.get());
  QUORATE_TRY(CheckTimeAndAudience(token.claims, options_.client_id,
                                   deps_.keys.clock.WallUnix() / std::chrono::seconds(1)));
  if (token.claims.contains("azp") && TextOf(token.claims, "azp") != options_.client_id) {
    return Error(Code::kInvalidArgument, "the identity token was issued to another client");
  }
  if (TextOf(token.claims, "nonce") != DeriveFromSecret(secret, "nonce")) {
    return Error(Code::kInvalidArgument, "the identity token lacks the nonce of this sign-in");
  }
  return token;
}

// A failure ends the sign-in. Otherwise the person would lose all groups.
Status Provider::AddUserInfo(const std::string& url, const std::string& access_token,
                             nlohmann::json& claims) const {
  if (!FitsInHeader(access_token)) {
    return Error(Code::kInvalidArgument, "the provider gave no access token");
  }
  const http_client::Request request{
      .url = url, .headers = {"Authorization: Bearer " + access_token, "Accept: application/json"}};
  const std::string text = QUORATE_TRY(BodyOf(url, deps_.send(request)));
  auto info = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!info.is_object() || TextOf(info, "sub") != TextOf(claims, "sub")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} does not describe this person in plain JSON", url));
  }
  claims.get_ref<nlohmann::json::object_t&>().merge(info.get_ref<nlohmann::json::object_t&>());
  return Ok();
}

Result<access::Person> Provider::FindPerson(std::string_view secret, std::string_view code) {
  const Endpoints endpoints = QUORATE_TRY(FindEndpoints());
  const Tokens tokens = QUORATE_TRY(Redeem(endpoints, secret, code));
  SignedToken token = QUORATE_TRY(VerifyIdToken(tokens.id, secret));
  if (!endpoints.user_info.empty() && NeedsUserInfo(options_, token.claims)) {
    QUORATE_TRY(AddUserInfo(endpoints.user_info, tokens.access, token.claims));
  }
  return PersonOf(options_, token.claims);
}

}  // namespace quorate::oidc
