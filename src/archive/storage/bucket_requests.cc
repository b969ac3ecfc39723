#include "archive/storage/bucket_requests.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <optional>
#include <pugixml.hpp>

#include "base/bytes.h"
#include "base/check.h"
#include "base/digest.h"
#include "base/hmac.h"
#include "base/percent.h"
#include "env/wait.h"

namespace quorate::archive {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kFirstPause(200);  // Then twice as long each time.
constexpr milliseconds kPauseMax(10'000);
constexpr int kNotThere = 404;
constexpr int kTimedOut = 408;
constexpr int kExists = 412;
constexpr int kBeyondEnd = 416;
constexpr int kTooMany = 429;
constexpr int kBroken = 500;
constexpr int kNotImplemented = 501;
// The size limit of an answer that is kept in memory. A page of a listing has 1,000 names of at
// most 1 KiB.
constexpr std::size_t kAnswerBytesMax = 16 << 20;
// Transient errors that have a status of 400 or 409.
constexpr std::array<std::string_view, 6> kTransientCodes = {
    "RequestTimeout",       "IncompleteBody",   "ExpiredToken",
    "TokenRefreshRequired", "OperationAborted", "ConditionalRequestConflict"};

// Buckets with object lock want it.
std::string Md5(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  QUORATE_CHECK(EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) ==
                1);
  return Base64Encode({reinterpret_cast<const char*>(digest.data()), size});
}

std::vector<std::string> HeadersOf(const BucketRequest& request, const std::string& token) {
  std::vector<std::string> headers = {"x-amz-content-sha256: " + Sha256(request.body).ToHex()};
  if (!token.empty()) {
    headers.push_back("x-amz-security-token: " + token);
  }
  if (request.method != "GET") {
    headers.emplace_back("Content-Type: application/octet-stream");
    headers.push_back("Content-MD5: " + Md5(request.body));
  }
  return headers;
}

// Any other 404 is about the bucket, or comes from a proxy.
bool MeansAbsent(const BucketRequest& request, std::string_view code) {
  if (request.of_upload) {
    return code == "NoSuchUpload" || code == "NoSuchKey";
  }
  return code == "NoSuchKey" && !request.key.empty() &&
         (request.method == "GET" || request.method == "DELETE");
}

http_client::ClientOptions ClientOptionsOf(const BucketOptions& options, std::chrono::seconds idle,
                                           milliseconds all) {
  return {.timeout = all,
          .connect_timeout = std::chrono::seconds(10),
          .idle_timeout = idle,
          .body_bytes_max = kAnswerBytesMax,
          .ca_file = options.ca_file,
          .use_proxy = true};
}

}  // namespace

BucketRequests::BucketRequests(std::string url, BucketOptions options, env::FileSystem& files,
                               std::stop_token cancelled)
    : url_(std::move(url)),
      options_(std::move(options)),
      cancelled_(std::move(cancelled)),
      credentials_({.file = options_.credentials,
                    .region = options_.region,
                    .ca_file = options_.ca_file,
                    .cancelled = cancelled_},
                   files),
      client_(ClientOptionsOf(options_, /*idle=*/std::chrono::seconds(30), /*all=*/{})),
      slow_client_(ClientOptionsOf(options_, /*idle=*/{}, /*all=*/std::chrono::minutes(30))),
      urgent_client_(ClientOptionsOf(options_, /*idle=*/{}, /*all=*/std::chrono::seconds(5))) {
}

std::string BucketRequests::UrlOf(const BucketRequest& request) const {
  std::string url = url_;
  // With virtual addressing, the URL of the bucket has no path.
  if (!request.key.empty() || std::ranges::count(url_, '/') == 2) {
    url += "/" + PercentEncode(request.key, "/");
  }
  char separator = '?';
  for (const auto& [name, value] : request.query) {
    url += fmt::format("{}{}={}", separator, name, PercentEncode(value));
    separator = '&';
  }
  return url;
}

// Signature Version 4 in the query. libcurl can sign only headers.
Result<std::string> BucketRequests::SignLink(const std::string& key, std::chrono::sys_seconds now,
                                             std::chrono::seconds lifetime) {
  const Credentials credentials = QUORATE_TRY(credentials_.Find());
  const std::string time = std::format("{:%Y%m%dT%H%M%SZ}", now);
  const std::array<std::string, 4> parts = {time.substr(0, 8), options_.region, "s3",
                                            "aws4_request"};
  const std::string scope = fmt::format("{}", fmt::join(parts, "/"));
  BucketRequest request{.method = "GET",
                        .key = key,
                        .query = {{"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
                                  {"X-Amz-Credential", credentials.id + "/" + scope},
                                  {"X-Amz-Date", time},
                                  {"X-Amz-Expires", std::to_string(lifetime.count())}}};
  if (!credentials.token.empty()) {
    request.query.emplace_back("X-Amz-Security-Token", credentials.token);
  }
  request.query.emplace_back("X-Amz-SignedHeaders", "host");
  const std::string url = UrlOf(request);
  const std::size_t host = url.find("//") + 2;
  const std::size_t path = url.find('/', host);
  const std::size_t query = url.find('?');
  const std::string canonical =
      fmt::format("GET\n{}\n{}\nhost:{}\n\nhost\nUNSIGNED-PAYLOAD", url.substr(path, query - path),
                  url.substr(query + 1), url.substr(host, path - host));
  std::string signing_key = "AWS4" + credentials.secret;
  for (const std::string& part : parts) {
    signing_key = HmacSha256(signing_key, part);
  }
  return url + "&X-Amz-Signature=" +
         HexEncode(HmacSha256(signing_key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope,
                                                       Sha256(canonical).ToHex())));
}

Result<BucketAnswer> BucketRequests::SendOnce(const BucketRequest& request, Passed& passed) {
  const Credentials credentials = QUORATE_TRY(credentials_.Find());
  http_client::Request sent{
      .method = request.method,
      .url = UrlOf(request),
      .headers = HeadersOf(request, credentials.token),
      .body = request.method == "GET" ? std::nullopt : std::optional(request.body),
      .from_byte = request.from_byte + passed.bytes,
      .end_byte = request.end_byte,
      .aws = http_client::AwsSigning{.region = options_.region,
                                     .service = "s3",
                                     .key_id = credentials.id,
                                     .secret = credentials.secret},
      .cancelled = [this] { return cancelled_.stop_requested(); }};
  if (request.unless_exists && knows_conditions_) {
    sent.headers.emplace_back("If-None-Match: *");
  }
  if (request.sink) {
    sent.sink = [&](std::string_view bytes) {
      passed.bytes += bytes.size();
      return passed.taken = request.sink(bytes);
    };
  }
  http_client::HttpClient& client = request.is_urgent             ? urgent_client_
                                    : request.late_answer.empty() ? client_
                                                                  : slow_client_;
  Result<http_client::Response> response = client.Send(sent);
  if (!response) {
    return std::move(response).error().Wrap(url_);
  }
  return Validate(request, *std::move(response));
}

Result<BucketAnswer> BucketRequests::Validate(const BucketRequest& request,
                                              http_client::Response response) {
  const int status = response.status;
  pugi::xml_document document;
  if (!response.ok() || !request.late_answer.empty()) {
    const std::size_t spaces = std::min(response.body.find('<'), response.body.size());
    document.load_buffer(response.body.data() + spaces, response.body.size() - spaces);
  }
  const pugi::xml_node root = document.document_element();
  const std::string_view code = root.child_value("Code");
  // A proxy answers so while the service behind it restarts, and so does a mistyped endpoint.
  const bool has_no_route = status == kNotThere && code.empty();
  if (!has_no_route) {
    has_answered_ = true;
  }
  if ((response.ok() && (request.late_answer.empty() ||
                         std::string_view(root.name()).starts_with(request.late_answer))) ||
      (request.unless_exists && status == kExists)) {
    std::erase(response.etag, '"');
    return BucketAnswer{.body = std::move(response.body), .etag = std::move(response.etag)};
  }
  if (request.end_byte > 0 && status == kBeyondEnd) {
    return BucketAnswer();
  }
  if (request.unless_exists && status == kNotImplemented) {
    knows_conditions_ = false;
  }
  if (code == "ExpiredToken" || code == "TokenRefreshRequired") {
    credentials_.Forget();
  }
  const bool passes = response.ok() || has_no_route || status == kTimedOut || status == kTooMany ||
                      status >= kBroken || std::ranges::count(kTransientCodes, code) > 0;
  const std::string_view message = root.child_value("Message");
  return Error(status == kNotThere && MeansAbsent(request, code) ? Code::kNotFound
               : passes                                          ? Code::kUnavailable
                                                                 : Code::kInvalidArgument,
               fmt::format("{}: HTTP {}{}{}{}{}", url_, status, code.empty() ? "" : " ",
                           Printable(code), message.empty() ? "" : ": ", Printable(message)));
}

Result<BucketAnswer> BucketRequests::Send(const BucketRequest& request) {
  Passed passed;
  Result<BucketAnswer> answer = SendRepeatedly(request, passed);
  QUORATE_TRY(passed.taken);
  if (answer || answer.error().code() == Code::kNotFound) {
    return answer;
  }
  return AsBucketFailure(std::move(answer).error());
}

Result<BucketAnswer> BucketRequests::SendRepeatedly(const BucketRequest& request, Passed& passed) {
  milliseconds pause = kFirstPause;
  auto progressed = std::chrono::steady_clock::now();
  for (int failures = 1;; ++failures) {
    const std::uint64_t before = passed.bytes;
    Result<BucketAnswer> answer = SendOnce(request, passed);
    if (answer || !passed.taken || answer.error().code() != Code::kUnavailable ||
        cancelled_.stop_requested()) {
      return answer;
    }
    const auto now = std::chrono::steady_clock::now();
    if (passed.bytes > before) {
      progressed = now;
      pause = kFirstPause;
      continue;
    }
    const bool may_wait = !request.is_urgent && (has_answered_ || credentials_.was_busy());
    const std::chrono::seconds timeout = request.of_upload ? kLongTimeout
                                         : may_wait        ? options_.timeout
                                                           : BucketOptions().timeout;
    if (failures > 1 && now - progressed > timeout) {
      return answer;
    }
    if (options_.on_retry) {
      options_.on_retry(answer.error());
    }
    env::Sleep(pause, env::OnStop(cancelled_));
    pause = std::min(2 * pause, kPauseMax);
  }
}

}  // namespace quorate::archive
