#include "cli/common/api_client.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/shell_word.h"
#include "base/stale_answer.h"
#include "cli/common/authorities.h"
#include "http_client/url.h"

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

bool IsVariableSet(const char* name) {
  return std::getenv(name) != nullptr;  // NOLINT(concurrency-mt-unsafe)
}

// Empty if the user has no such file.
std::string ServerOfUser() {
  const std::string folder = Variable("XDG_CONFIG_HOME");
  std::ifstream file((folder.empty() ? Variable("HOME") + "/.config" : folder) + "/quorate/server");
  std::string server;
  std::getline(file >> std::ws, server);
  return server.substr(0, server.find_last_not_of(" \t\r") + 1);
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

// A proxy's redirect is not followed, because the token would go along.
std::optional<Error> ErrorOfRedirect(const std::string& server,
                                     const http_client::Response& answer) {
  const std::optional<std::string> to = http_client::PublicUrl(answer.location);
  if (!to) {
    return std::nullopt;
  }
  const std::size_t api = to->find("/api/v1/");
  return Error(Code::kInternal,
               fmt::format("{} answered with status {}: it redirects to {}", server, answer.status,
                           api == std::string::npos
                               ? *to + "; --server must lead to Quorate itself"
                               : fmt::format("{}; if the server is there, use --server {}",
                                             to->substr(0, api), ShellWord(to->substr(0, api)))));
}

}  // namespace

std::string DefaultServer() {
  if (IsVariableSet("QUORATE_SERVER")) {
    return Variable("QUORATE_SERVER");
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
  if (url.empty()) {
    return Error(Code::kInvalidArgument, "QUORATE_SERVER is empty: give it a URL, or unset it");
  }
  if (url.starts_with(kSocket) && url.size() > kSocket.size()) {
    return ApiClient("http://localhost", std::string(url.substr(kSocket.size())), timeout);
  }
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' does not begin with http://, https:// or unix:", url));
  }
  const std::string whole(url.substr(0, url.size() - (url.ends_with('/') ? 1 : 0)));
  QUORATE_TRY(http_client::EndpointOf(whole));
  // Messages quote the URL.
  if (http_client::HasCredential(whole)) {
    return Error(Code::kInvalidArgument,
                 "the server's URL must have no user or password; put a token into QUORATE_TOKEN");
  }
  return ApiClient(whole, "", timeout);
}

Result<std::string> ApiClient::Request(std::string_view method, std::string_view target,
                                       std::string_view body) {
  return Call(method, target, body, nullptr);
}

Status ApiClient::ReadLines(std::string_view method, std::string_view target, std::string_view body,
                            const OnLine& on_line) {
  std::string arrived;
  QUORATE_TRY(Call(method, target, body, [&](std::string_view bytes) -> Status {
    arrived += bytes;
    std::size_t begin = 0;
    for (std::size_t end = arrived.find('\n'); end != std::string::npos;
         end = arrived.find('\n', begin)) {
      on_line(std::string_view(arrived).substr(begin, end - begin));
      begin = end + 1;
    }
    arrived.erase(0, begin);
    return arrived.size() > kAnswerBytesMax
               ? Error(Code::kResourceExhausted, "a line of the answer is too long")
               : Ok();
  }));
  return Ok();
}

Result<std::string> ApiClient::Call(std::string_view method, std::string_view target,
                                    std::string_view body, const OnBody& on_body) {
  constexpr long kUnauthorized = 401;
  const http_client::HttpUrl server = http_client::SplitHttpUrl(url_);
  const Credential wanted{.protocol = server.scheme, .host = server.authority};
  // Git's credential and the socket may have more rights than the token that a script meant to pass.
  const bool has_empty_token =
      IsVariableSet("QUORATE_TOKEN") && QUORATE_TRY(TokenOfEnvironment()).empty();
  constexpr const char* kEmptyToken = "QUORATE_TOKEN is empty: give it a token, or unset it";
  if (has_empty_token && !socket_.empty()) {
    return Error(Code::kInvalidArgument, kEmptyToken);
  }
  if (!std::exchange(looked_, true)) {
    authority_ = wanted.protocol == "https" ? AuthorityFor(url_) : "";
    if (std::string token = QUORATE_TRY(TokenOfEnvironment()); !token.empty()) {
      credential_ = Credential{.protocol = "", .host = "", .password = std::move(token)};
    } else if (socket_.empty() && !has_empty_token) {
      credential_ = AskGit(wanted, /*may_prompt=*/false);
    }
  }
  last_status_ = 0;
  Answer answer = QUORATE_TRY(Send(method, target, body, on_body));
  if (answer.status == kUnauthorized && has_empty_token) {
    return Error(BodyOf(std::move(answer)).error().code(), kEmptyToken);
  }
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
  client.keeps_connection_ = true;
  client.kept_.reset();
  return client;
}

Result<std::string> ApiClient::BodyOf(Answer answer) {
  last_status_ = answer.status;
  if (std::optional<Error> redirect = ErrorOfRedirect(url_, answer)) {
    return *std::move(redirect);
  }
  if (answer.status / 100 != 2) {
    // What is no answer of the API comes from a proxy, or from a port that speaks HTTPS.
    constexpr std::size_t kShownBytes = 200;
    const std::string text = MessageIn(answer.body).substr(0, kShownBytes);
    return ErrorIn(answer.body)
        .value_or(Error(Code::kInternal,
                        fmt::format("the server answered with status {}: {}", answer.status,
                                    Printable(text.substr(0, text.find('\n'))))));
  }
  if (answer.stale_age && !std::exchange(warned_of_age_, true)) {
    fmt::print(stderr, "{}", StaleWarning(*answer.stale_age));
  }
  return std::move(answer.body);
}

Result<ApiClient::Answer> ApiClient::Send(std::string_view method, std::string_view target,
                                          std::string_view body, const OnBody& on_body,
                                          const Upload* upload) {
  // libcurl would resolve such a segment, and so ask for another resource.
  const std::string path = std::string(target.substr(0, target.find('?'))) + "/";
  if (path.contains("/./") || path.contains("/../")) {
    return Error(Code::kInvalidArgument, "'.' and '..' are not valid names");
  }
  http_client::Request request{
      .method = std::string(method), .url = url_ + std::string(target), .sink = on_body};
  Status read;
  // The server may copy a large file before it answers.
  http_client::BodySource source{.next = {}, .silence_max = 5 * timeout_};
  if (upload != nullptr) {
    source.size = upload->size;
    source.next = [&] {
      Result<std::string> piece = upload->next();
      read = piece ? Ok() : piece.error();
      return piece;
    };
    request.source = &source;
    request.headers = {"Expect:", "Content-Type: " + upload->type};
  } else if (!body.empty()) {
    request.body = body;
    request.headers = {"Content-Type: application/json"};
  }
  if (credential_) {
    request.headers.push_back("Authorization: Bearer " + credential_->password);
  }
  const http_client::ClientOptions options{.connect_timeout = timeout_,
                                           .idle_timeout = timeout_,
                                           .body_bytes_max = kAnswerBytesMax,
                                           .ca_file = authority_,
                                           .unix_socket = socket_};
  const auto client = kept_ ? kept_ : std::make_shared<http_client::HttpClient>(options);
  kept_ = keeps_connection_ ? client : nullptr;
  Result<Answer> answer = client->Send(request);
  if (answer || !read) {
    return answer;
  }
  const bool is_down =
      dynamic_cast<const http_client::ConnectFailure*>(answer.error().detail()) != nullptr;
  return Error(answer.error().code(),
               ExplainCertificate(fmt::format(
                   "{}: {}{}", socket_.empty() ? url_ : socket_, answer.error().message(),
                   is_down ? "; check that the server runs, or name it with --server" : "")));
}

}  // namespace quorate::cli
