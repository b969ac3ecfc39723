#include "archive/bucket_requests.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <thread>

#include "base/bytes.h"
#include "base/check.h"
#include "base/digest.h"
#include "http_client/url.h"

namespace quorate::archive {
namespace {

constexpr int kAttempts = 4;
constexpr std::chrono::milliseconds kFirstPause(200);  // Then twice as long each time.
constexpr int kNotThere = 404;
constexpr int kTooMany = 429;
constexpr int kBroken = 500;
// Of an answer that is kept in memory. A page of a listing has 1,000 names of at most 1 KiB.
constexpr std::size_t kAnswerBytesMax = 16 << 20;

std::string Environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string_view Trim(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\"";
  const std::size_t begin = std::min(text.find_first_not_of(kSpace), text.size());
  const std::size_t end = text.find_last_not_of(kSpace);
  return end == std::string_view::npos ? "" : text.substr(begin, end + 1 - begin);
}

// Buckets with object lock want it.
std::string Md5(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  QUORATE_CHECK(EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) ==
                1);
  std::array<unsigned char, std::size_t{2} * EVP_MAX_MD_SIZE> text{};
  const int length = EVP_EncodeBlock(text.data(), digest.data(), static_cast<int>(size));
  return {reinterpret_cast<const char*>(text.data()), static_cast<std::size_t>(length)};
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

Error Refusal(const std::string& url, int status, const std::string& body) {
  std::size_t at = 0;
  const std::string message = NextElement(body, "Message", at).value_or("");
  const Code code = status == kNotThere                       ? Code::kNotFound
                    : status == kTooMany || status >= kBroken ? Code::kUnavailable
                                                              : Code::kInvalidArgument;
  return Error(code, fmt::format("{}: HTTP {}{}{}", url, status, message.empty() ? "" : ": ",
                                 Printable(message)));
}

}  // namespace

std::optional<std::string> NextElement(std::string_view xml, std::string_view name,
                                       std::size_t& from) {
  const std::string opening = fmt::format("<{}>", name);
  const std::size_t begin = xml.find(opening, from);
  const std::size_t end = xml.find(fmt::format("</{}>", name), begin);
  if (begin == std::string_view::npos || end == std::string_view::npos) {
    return std::nullopt;
  }
  from = end;
  return std::string(xml.substr(begin + opening.size(), end - begin - opening.size()));
}

BucketRequests::BucketRequests(Access access, env::FileSystem& files, std::stop_token cancelled)
    : access_(std::move(access)),
      files_(files),
      cancelled_(std::move(cancelled)),
      client_({.connect_timeout = std::chrono::seconds(10),
               .idle_timeout = std::chrono::seconds(30),
               .body_bytes_max = kAnswerBytesMax,
               .use_proxy = true}) {
}

Result<BucketRequests::Credentials> BucketRequests::FindCredentials() const {
  Credentials found;
  if (access_.credentials_file.empty()) {
    found = {.id = Environment("AWS_ACCESS_KEY_ID"),
             .secret = Environment("AWS_SECRET_ACCESS_KEY"),
             .token = Environment("AWS_SESSION_TOKEN")};
  } else {
    // Read each time, because they may be replaced. The first section counts.
    const std::string text = QUORATE_TRY(files_.ReadFile(access_.credentials_file));
    std::string_view rest = text;
    while (!rest.empty()) {
      const std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      const std::size_t equals = std::min(line.find('='), line.size());
      const std::string_view key = Trim(line.substr(0, equals));
      const std::string value(Trim(line.substr(std::min(equals + 1, line.size()))));
      if (key.starts_with('[') && !found.id.empty()) {
        break;
      }
      if (key == "aws_access_key_id") {
        found.id = value;
      } else if (key == "aws_secret_access_key") {
        found.secret = value;
      } else if (key == "aws_session_token") {
        found.token = value;
      }
    }
  }
  if (found.id.empty() || found.secret.empty()) {
    return Error(Code::kInvalidArgument,
                 access_.credentials_file.empty()
                     ? std::string("no credentials for the bucket: set AWS_ACCESS_KEY_ID and "
                                   "AWS_SECRET_ACCESS_KEY, or name a file with them")
                     : fmt::format("{} has no aws_access_key_id or no aws_secret_access_key",
                                   access_.credentials_file));
  }
  return found;
}

std::string BucketRequests::UrlOf(const BucketRequest& request) const {
  std::string url = access_.url;
  if (!request.key.empty()) {
    url += "/" + http_client::PercentEncode(request.key, "/");
  }
  char separator = '?';
  for (const auto& [name, value] : request.query) {
    url += fmt::format("{}{}={}", separator, name, http_client::PercentEncode(value));
    separator = '&';
  }
  return url;
}

// `received` are the bytes that earlier attempts passed to the sink.
Result<BucketAnswer> BucketRequests::SendOnce(const BucketRequest& request,
                                              std::uint64_t& received) {
  const Credentials credentials = QUORATE_TRY(FindCredentials());
  http_client::Request sent{
      .method = request.method,
      .url = UrlOf(request),
      .headers = HeadersOf(request, credentials.token),
      .body = request.method == "GET" ? std::nullopt : std::optional(request.body),
      .from_byte = received,
      .aws = http_client::AwsSigning{.region = access_.region,
                                     .service = "s3",
                                     .key_id = credentials.id,
                                     .secret = credentials.secret},
      .cancelled = [this] { return cancelled_.stop_requested(); }};
  Status sunk;
  if (request.sink) {
    sent.sink = [&](std::string_view bytes) {
      received += bytes.size();
      sunk = request.sink(bytes);
      return sunk;
    };
  }
  Result<http_client::Response> response = client_.Send(sent);
  QUORATE_TRY(sunk);
  if (!response) {
    return std::move(response).error().Wrap(access_.url);
  }
  if (!response->ok()) {
    return Refusal(access_.url, response->status, response->body);
  }
  return BucketAnswer{.body = std::move(response->body), .etag = std::string(Trim(response->etag))};
}

Result<BucketAnswer> BucketRequests::Send(const BucketRequest& request) {
  std::uint64_t received = 0;
  auto pause = kFirstPause;
  for (int attempt = 1;; ++attempt) {
    Result<BucketAnswer> answer = SendOnce(request, received);
    const bool again = !answer && answer.error().code() == Code::kUnavailable &&
                       attempt < kAttempts && !cancelled_.stop_requested();
    if (!again) {
      return answer;
    }
    std::this_thread::sleep_for(pause);
    pause *= 2;
  }
}

}  // namespace quorate::archive
