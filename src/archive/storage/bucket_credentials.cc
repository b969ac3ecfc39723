#include "archive/storage/bucket_credentials.h"

#include <absl/time/time.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/property_tree/ini_parser.hpp>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <pugixml.hpp>
#include <sstream>

#include "base/bytes.h"
#include "base/percent.h"
#include "base/secret_text.h"
#include "http_client/url.h"

namespace quorate::archive {
namespace {

using Ini = boost::property_tree::ptree;
using SystemTime = std::chrono::system_clock::time_point;

constexpr const char* kKeyId = "aws_access_key_id";
constexpr std::chrono::minutes kRenewBefore(5);
constexpr std::string_view kEcsAgent = "169.254.170.2";
// They come with the status 400.
constexpr std::array<std::string_view, 4> kBusyCodesOfSts = {
    "IDPCommunicationError", "Throttling", "ThrottlingException", "RequestLimitExceeded"};

std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n\"";
  text = TrimSecret(text);
  const std::size_t begin = std::min(text.find_first_not_of(kSpace), text.size());
  const std::size_t end = text.find_last_not_of(kSpace);
  return end == std::string_view::npos ? "" : text.substr(begin, end + 1 - begin);
}

// Prefers the profile `named`, then "default", then the first one. Lines before any heading form a profile too.
const Ini& ChooseProfile(const Ini& file, const std::string& named) {
  const auto has_key = [](const Ini::value_type& entry) { return entry.second.count(kKeyId) > 0; };
  for (const std::string& name : {named, std::string("default")}) {
    if (const auto found = file.find(name); found != file.not_found() && has_key(*found)) {
      return found->second;
    }
  }
  const auto first = std::find_if(file.begin(), file.end(), has_key);
  return file.count(kKeyId) > 0 || first == file.end() ? file : first->second;
}

// Credentials whose expiry is not in the format of RFC 3339 are renewed for each request.
SystemTime ParseExpiration(const std::string& text) {
  absl::Time time;
  return absl::ParseTime(absl::RFC3339_full, text, &time, nullptr) ? absl::ToChronoTime(time)
                                                                   : SystemTime();
}

// The token for the endpoint must not cross a network in the clear.
Status CheckContainerUrl(const std::string& url) {
  constexpr std::array<std::string_view, 3> kAgents = {kEcsAgent, "169.254.170.23", "fd00:ec2::23"};
  const HostPort endpoint = QUORATE_TRY(http_client::EndpointOf(url));
  const bool is_near = endpoint.IsLoopback() || std::ranges::count(kAgents, endpoint.host) > 0;
  return url.starts_with("https://") || is_near
             ? Ok()
             : Status(Error(Code::kInvalidArgument,
                            "AWS_CONTAINER_CREDENTIALS_FULL_URI needs https://, or an address of "
                            "this machine or its container agent"));
}

}  // namespace

std::string EnvironmentVariable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Result<Credentials> BucketCredentials::Find() {
  if (!options_.file.empty()) {
    return ReadFile();
  }
  const auto& variable = options_.environment;
  if (!variable("AWS_ACCESS_KEY_ID").empty() && !variable("AWS_SECRET_ACCESS_KEY").empty()) {
    return Credentials{.id = variable("AWS_ACCESS_KEY_ID"),
                       .secret = variable("AWS_SECRET_ACCESS_KEY"),
                       .token = variable("AWS_SESSION_TOKEN")};
  }
  const MutexLock lock(mutex_);
  const SystemTime now = std::chrono::system_clock::now();
  if (renewed_ && now + kRenewBefore < renewed_->expires) {
    return *renewed_;
  }
  Result<Credentials> fresh = Renew();
  if (fresh && (fresh->id.empty() || fresh->secret.empty())) {
    fresh = Error(Code::kUnavailable, "the credential service returned no credentials");
  }
  if (fresh) {
    renewed_ = *fresh;
  }
  return !fresh && renewed_ && now < renewed_->expires ? Result<Credentials>(*renewed_) : fresh;
}

void BucketCredentials::Forget() {
  const MutexLock lock(mutex_);
  renewed_.reset();
}

Result<Credentials> BucketCredentials::ReadFile() const {
  std::istringstream text(QUORATE_TRY(ReadToken(options_.file)));
  Ini file;
  try {
    boost::property_tree::read_ini(text, file);
  } catch (const boost::property_tree::ini_parser_error& error) {
    return Error(Code::kInvalidArgument, fmt::format("{} is no credentials file of AWS: {}",
                                                     options_.file, error.message()));
  }
  const std::string named = options_.environment("AWS_PROFILE");
  const Ini& profile = ChooseProfile(file, named);
  const auto value = [&profile](const char* key) {
    return std::string(Trimmed(profile.get(key, "")));
  };
  Credentials found{.id = value(kKeyId),
                    .secret = value("aws_secret_access_key"),
                    .token = value("aws_session_token")};
  if (found.id.empty() || found.secret.empty()) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("{} has no aws_access_key_id or no aws_secret_access_key", options_.file));
  }
  return found;
}

Result<Credentials> BucketCredentials::Renew() const {
  const auto is_set = [this](const char* name) { return !options_.environment(name).empty(); };
  if (is_set("AWS_WEB_IDENTITY_TOKEN_FILE") && is_set("AWS_ROLE_ARN")) {
    return AskForWebIdentity();
  }
  if (is_set("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") ||
      is_set("AWS_CONTAINER_CREDENTIALS_FULL_URI")) {
    return AskContainer();
  }
  return Error(Code::kInvalidArgument,
               "no credentials for the bucket: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
               "name a file with them");
}

Result<Credentials> BucketCredentials::AskForWebIdentity() const {
  const auto variable = [this](const char* name, const std::string& otherwise) {
    const std::string value = options_.environment(name);
    return value.empty() ? otherwise : value;
  };
  const std::string token =
      QUORATE_TRY(ReadToken(options_.environment("AWS_WEB_IDENTITY_TOKEN_FILE")));
  const std::string form = fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&"
      "WebIdentityToken={}",
      PercentEncode(options_.environment("AWS_ROLE_ARN")),
      PercentEncode(variable("AWS_ROLE_SESSION_NAME", "quorate")), PercentEncode(token));
  const std::string url = variable(
      "AWS_ENDPOINT_URL_STS",
      variable("AWS_ENDPOINT_URL", fmt::format("https://sts.{}.amazonaws.com", options_.region)));
  const std::string body =
      QUORATE_TRY(Ask({.method = "POST",
                       .url = url,
                       .headers = {"Content-Type: application/x-www-form-urlencoded"},
                       .body = form},
                      /*use_proxy=*/true));
  pugi::xml_document document;
  document.load_buffer(body.data(), body.size());
  const pugi::xml_node found =
      document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
  return Credentials{.id = found.child_value("AccessKeyId"),
                     .secret = found.child_value("SecretAccessKey"),
                     .token = std::string(Trimmed(found.child_value("SessionToken"))),
                     .expires = ParseExpiration(found.child_value("Expiration"))};
}

Result<Credentials> BucketCredentials::AskContainer() const {
  const std::string relative = options_.environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  http_client::Request request{
      .url = relative.empty() ? options_.environment("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                              : fmt::format("http://{}{}", kEcsAgent, relative)};
  QUORATE_TRY(CheckContainerUrl(request.url));
  const std::string token_file = options_.environment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  const std::string token = token_file.empty()
                                ? options_.environment("AWS_CONTAINER_AUTHORIZATION_TOKEN")
                                : QUORATE_TRY(ReadToken(token_file));
  if (token.find_first_of("\r\n") != std::string::npos) {
    return Error(Code::kInvalidArgument,
                 "the token for the container's credentials has several lines");
  }
  if (!token.empty()) {
    request.headers.push_back("Authorization: " + token);
  }
  const std::string body = QUORATE_TRY(Ask(std::move(request), /*use_proxy=*/false));
  const nlohmann::json answer = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  const auto text = [&answer](const char* member) {
    const auto found = answer.find(member);
    return found != answer.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  return Credentials{.id = text("AccessKeyId"),
                     .secret = text("SecretAccessKey"),
                     .token = text("Token"),
                     .expires = ParseExpiration(text("Expiration"))};
}

Result<std::string> BucketCredentials::Ask(http_client::Request request, bool use_proxy) const {
  constexpr int kTimedOut = 408;
  constexpr int kTooMany = 429;
  constexpr int kBroken = 500;
  constexpr std::size_t kShownBytesMax = 300;
  request.cancelled = [this] { return options_.cancelled.stop_requested(); };
  http_client::HttpClient client(
      {.timeout = std::chrono::seconds(10), .ca_file = options_.ca_file, .use_proxy = use_proxy});
  Result<http_client::Response> response = client.Send(request);
  if (!response) {
    return std::move(response).error().Wrap("the service for credentials");
  }
  if (!response->ok()) {
    pugi::xml_document document;
    document.load_buffer(response->body.data(), response->body.size());
    const std::string_view code = document.document_element().child("Error").child_value("Code");
    const bool is_busy = response->status == kTimedOut || response->status == kTooMany ||
                         response->status >= kBroken ||
                         std::ranges::count(kBusyCodesOfSts, code) > 0;
    if (is_busy) {
      was_busy_ = true;
    }
    // STS also reports this if it could not fetch the issuer's keys. A wrong token is likelier, so it gets no long wait.
    const bool passes = is_busy || code == "InvalidIdentityToken";
    return Error(passes ? Code::kUnavailable : Code::kInvalidArgument,
                 fmt::format("the credential service returned HTTP {}: {}", response->status,
                             Printable(response->body, kShownBytesMax)));
  }
  return std::move(response->body);
}

// Its errors must not be taken for those of a file of the archive.
Result<std::string> BucketCredentials::ReadToken(const std::string& path) const {
  const Result<std::string> text = files_.ReadFile(path);
  if (!text) {
    return Error(Code::kInvalidArgument, text.error().message());
  }
  return std::string(Trimmed(fmt::format("{}", fmt::join(SecretLines(*text), "\n"))));
}

}  // namespace quorate::archive
