#include "cli/api_client.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/host_port.h"

namespace quorate::cli {
namespace {

constexpr std::size_t kAnswerBytesMax = 256 << 20;
constexpr const char* kInstalledSocket = "/run/quorate/admin.sock";

Code CodeByName(std::string_view name) {
  for (int i = 0; i <= static_cast<int>(Code::kInternal); ++i) {
    if (CodeName(static_cast<Code>(i)) == name) {
      return static_cast<Code>(i);
    }
  }
  return Code::kInternal;
}

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
  return value == nullptr ? "" : value;
}

// Empty if the user has no such file.
std::string ServerOfUser() {
  const std::string folder = Variable("XDG_CONFIG_HOME");
  std::ifstream file((folder.empty() ? Variable("HOME") + "/.config" : folder) + "/quorate/server");
  std::string server;
  std::getline(file >> std::ws, server);
  return server.substr(0, server.find_last_not_of(" \t\r") + 1);
}

// The file of a certificate authority that this machine does not know, or nothing. As in Git, its
// variable overrides its setting. OpenSSL's variable comes last.
std::string AuthorityFor(const std::string& url) {
  std::string file = Variable("GIT_SSL_CAINFO");
  if (file.empty()) {
    file = AuthorityOfGit(url);
  }
  return file.empty() ? Variable("SSL_CERT_FILE") : file;
}

// A token that was read from a file has its line end. Any other control character would begin a new header.
Result<std::string> TokenOfEnvironment() {
  constexpr const char* kBlanks = " \t\r\n";
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::string token = Variable("QUORATE_TOKEN");
  token.erase(0, token.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  token.erase(token.find_last_not_of(kBlanks) + 1);
  token.erase(0, token.find_first_not_of(kBlanks));
  if (std::ranges::any_of(token, [](unsigned char c) { return c < ' ' || c > '~'; })) {
    return Error(Code::kInvalidArgument,
                 "QUORATE_TOKEN has several lines, or characters that no token has");
  }
  return token;
}

// The LFS API has the text of an error in a member.
std::string MessageIn(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, false);
  return json.is_object() && json.contains("message") && json["message"].is_string()
             ? json["message"].get<std::string>()
             : body;
}

// An answer while it arrives.
struct Arriving {
  CURL* curl;
  const std::function<void(std::string&)>& on_body;
  std::string body{};
};

// curl's CURLOPT_WRITEFUNCTION. Another result than `size` ends the request.
std::size_t TakeBody(const char* bytes, std::size_t one, std::size_t size, void* context) {
  auto& arriving = *static_cast<Arriving*>(context);
  arriving.body.append(bytes, one * size);
  long status = 0;
  curl_easy_getinfo(arriving.curl, CURLINFO_RESPONSE_CODE, &status);
  if (arriving.on_body && status / 100 == 2) {
    arriving.on_body(arriving.body);
  }
  return arriving.body.size() > kAnswerBytesMax ? 0 : size;
}

// The body of a request while it is sent.
struct Leaving {
  const ApiClient::Upload* upload;
  std::chrono::seconds timeout;
  std::string piece{};
  std::size_t taken = 0;  // Of `piece`.
  std::optional<Error> failure{};
  curl_off_t moved = 0;  // Bytes in both directions.
  std::chrono::steady_clock::time_point moved_at = std::chrono::steady_clock::now();
};

// curl's CURLOPT_READFUNCTION.
std::size_t GiveBody(char* bytes, std::size_t one, std::size_t size, void* context) {
  auto& leaving = *static_cast<Leaving*>(context);
  if (leaving.taken == leaving.piece.size()) {
    Result<std::string> next = leaving.upload->next();
    if (!next) {
      leaving.failure = std::move(next).error();
      return CURL_READFUNC_ABORT;
    }
    leaving.piece = *std::move(next);
    leaving.taken = 0;
  }
  const std::size_t given = leaving.piece.copy(bytes, one * size, leaving.taken);
  leaving.taken += given;
  return given;
}

// curl's CURLOPT_XFERINFOFUNCTION. Its own limit is a speed, which the keepalives of a long check do not reach.
int WatchSilence(void* context, curl_off_t /*to_get*/, curl_off_t got, curl_off_t /*to_send*/,
                 curl_off_t sent) {
  auto& leaving = *static_cast<Leaving*>(context);
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(leaving.moved, got + sent) != got + sent) {
    leaving.moved_at = now;
  }
  if (now - leaving.moved_at > leaving.timeout) {
    leaving.failure = Error(Code::kUnavailable, "the server has stopped answering");
  }
  return leaving.failure ? 1 : 0;
}

// Returns the headers.
curl_slist* PrepareUpload(CURL* curl, Leaving& leaving) {
  curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(curl, CURLOPT_READFUNCTION, GiveBody);
  curl_easy_setopt(curl, CURLOPT_READDATA, static_cast<void*>(&leaving));
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 0L);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, WatchSilence);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, static_cast<void*>(&leaving));
  if (leaving.upload->size) {
    curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE,
                     static_cast<curl_off_t>(*leaving.upload->size));
  }
  return curl_slist_append(curl_slist_append(nullptr, "Expect:"),
                           ("Content-Type: " + leaving.upload->type).c_str());
}

}  // namespace

std::string DefaultServer() {
  if (std::string server = Variable("QUORATE_SERVER"); !server.empty()) {
    return server;
  }
  if (std::string server = ServerOfUser(); !server.empty()) {
    return server;
  }
  return ::access(kInstalledSocket, W_OK) == 0 ? std::string("unix:") + kInstalledSocket
                                               : "http://127.0.0.1:7080";
}

std::optional<Error> ErrorIn(std::string_view document) {
  const auto json = nlohmann::json::parse(document, nullptr, false);
  if (!json.is_object() || !json.contains("error") || !json["error"].is_object()) {
    return std::nullopt;
  }
  const auto& error = json["error"];
  return Error(CodeByName(error.value("code", "internal")),
               error.value("message", std::string(document)));
}

Result<ApiClient> ApiClient::Make(std::string_view url, std::chrono::seconds timeout) {
  constexpr std::string_view kSocket = "unix:";
  if (url.starts_with(kSocket) && url.size() > kSocket.size()) {
    return ApiClient("http://localhost", std::string(url.substr(kSocket.size())), timeout);
  }
  std::string_view rest = url;
  if (rest.ends_with('/')) {
    rest.remove_suffix(1);
  }
  const std::string whole(rest);
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (rest.starts_with(scheme)) {
      rest.remove_prefix(scheme.size());
      rest = rest.substr(0, rest.find('/'));
      const bool has_port = rest.find(':') != std::string_view::npos && !rest.ends_with(']');
      QUORATE_TRY(ParseHostPort(has_port ? std::string(rest) : std::string(rest) + ":443"));
      return ApiClient(whole, "", timeout);
    }
  }
  return Error(Code::kInvalidArgument,
               fmt::format("'{}' does not begin with http://, https:// or unix:", url));
}

Result<std::string> ApiClient::Request(std::string_view method, std::string_view target,
                                       std::string_view body) {
  return Call(method, target, body, nullptr);
}

Status ApiClient::ReadLines(std::string_view method, std::string_view target, std::string_view body,
                            const OnLine& on_line) {
  QUORATE_TRY(Call(method, target, body, [&on_line](std::string& arrived) {
    std::size_t begin = 0;
    for (std::size_t end = arrived.find('\n'); end != std::string::npos;
         end = arrived.find('\n', begin)) {
      on_line(std::string_view(arrived).substr(begin, end - begin));
      begin = end + 1;
    }
    arrived.erase(0, begin);
  }));
  return Ok();
}

Result<std::string> ApiClient::Call(std::string_view method, std::string_view target,
                                    std::string_view body, const OnBody& on_body) {
  constexpr long kUnauthorized = 401;
  const std::size_t host = url_.find("://") + 3;
  const Credential wanted{.protocol = url_.substr(0, host - 3),
                          .host = url_.substr(host, url_.find('/', host) - host)};
  if (!std::exchange(looked_, true)) {
    authority_ = wanted.protocol == "https" ? AuthorityFor(url_) : "";
    if (std::string token = QUORATE_TRY(TokenOfEnvironment()); !token.empty()) {
      credential_ = Credential{.protocol = "", .host = "", .password = std::move(token)};
    } else if (socket_.empty()) {
      credential_ = AskGit(wanted, /*may_prompt=*/false);
    }
  }
  last_status_ = 0;
  Answer answer = QUORATE_TRY(Send(method, target, body, on_body));
  const bool from_environment = credential_ && credential_->host.empty();
  if (answer.status == kUnauthorized && !from_environment && socket_.empty()) {
    if (credential_) {
      TellGit(*credential_, /*works=*/false);
    }
    credential_ = AskGit(wanted, /*may_prompt=*/true);
    if (credential_) {
      answer = QUORATE_TRY(Send(method, target, body, on_body));
      TellGit(*credential_, answer.status != kUnauthorized);
    }
  }
  if (answer.status == kUnauthorized && from_environment) {
    // A retry without the token would run the command with more rights than the user chose.
    const Error refusal = BodyOf(std::move(answer)).error();
    return Error(
        refusal.code(),
        fmt::format(
            "{}; the token is from QUORATE_TOKEN{}", refusal.message(),
            socket_.empty() ? "" : ", which the administrator's socket does not need: unset it"));
  }
  return BodyOf(std::move(answer));
}

Result<std::string> ApiClient::Transfer(std::string_view method, std::string_view target,
                                        const Upload& body) {
  last_status_ = 0;
  return BodyOf(QUORATE_TRY(Send(method, target, "", nullptr, &body)));
}

ApiClient ApiClient::ForThread() const {
  ApiClient client = *this;
  client.kept_.reset(curl_easy_init(), curl_easy_cleanup);
  return client;
}

Result<std::string> ApiClient::BodyOf(Answer answer) {
  last_status_ = answer.status;
  if (answer.status / 100 != 2) {
    // What is no answer of the API comes from a proxy, or from a port that speaks HTTPS.
    constexpr std::size_t kShownBytes = 200;
    const std::string text = MessageIn(answer.body).substr(0, kShownBytes);
    return ErrorIn(answer.body)
        .value_or(Error(Code::kInternal,
                        fmt::format("the server answered with status {}: {}", answer.status,
                                    Printable(text.substr(0, text.find('\n'))))));
  }
  return std::move(answer.body);
}

Result<ApiClient::Answer> ApiClient::Send(std::string_view method, std::string_view target,
                                          std::string_view body, const OnBody& on_body,
                                          const Upload* upload) {
  constexpr int kUploadTimeout =
      5;  // Times the timeout: the server may copy a large file before it answers.
  const std::shared_ptr<CURL> curl =
      kept_ ? kept_ : std::shared_ptr<CURL>(curl_easy_init(), curl_easy_cleanup);
  Leaving leaving{.upload = upload, .timeout = kUploadTimeout * timeout_};
  const std::string url = url_ + std::string(target);
  const std::string verb(method);
  const long timeout = timeout_.count();
  Arriving arriving{.curl = curl.get(), .on_body = on_body};
  std::array<char, CURL_ERROR_SIZE> reason{};
  const auto set = [&curl](CURLoption option, auto value) {
    curl_easy_setopt(curl.get(), option, value);
  };
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_CUSTOMREQUEST, verb.c_str());
  set(CURLOPT_USERAGENT, "quorate");
  set(CURLOPT_PROXY, "");  // Servers are usually near, where a proxy does not reach.
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT, timeout);
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME, timeout);
  set(CURLOPT_ERRORBUFFER, reason.data());
  set(CURLOPT_WRITEFUNCTION, TakeBody);
  set(CURLOPT_WRITEDATA, static_cast<void*>(&arriving));
  if (!authority_.empty()) {
    set(CURLOPT_CAINFO, authority_.c_str());
  }
  if (!socket_.empty()) {
    set(CURLOPT_UNIX_SOCKET_PATH, socket_.c_str());
  }
  curl_slist* headers = upload != nullptr ? PrepareUpload(curl.get(), leaving) : nullptr;
  if (!body.empty()) {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_POSTFIELDS, body.data());
    headers = curl_slist_append(headers, "Content-Type: application/json");
  }
  if (credential_) {
    headers =
        curl_slist_append(headers, ("Authorization: Bearer " + credential_->password).c_str());
  }
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> owned(headers, curl_slist_free_all);
  set(CURLOPT_HTTPHEADER, headers);
  const CURLcode done = curl_easy_perform(curl.get());
  long status = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
  curl_easy_reset(curl.get());  // Its options point into this frame.
  if (leaving.failure) {
    return *std::move(leaving.failure);
  }
  if (done != CURLE_OK) {
    return Error(Code::kUnavailable,
                 fmt::format("{}: {}{}", socket_.empty() ? url_ : socket_,
                             reason[0] != '\0' ? reason.data() : curl_easy_strerror(done),
                             done == CURLE_COULDNT_CONNECT
                                 ? "; check that the server runs, or name it with --server"
                                 : ""));
  }
  return Answer{.status = status, .body = std::move(arriving.body)};
}

}  // namespace quorate::cli
