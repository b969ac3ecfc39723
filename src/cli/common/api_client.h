// ApiClient: the client with which commands call the admin API of a running server. It blocks.
//
// It shows the token in the environment variable QUORATE_TOKEN, or one that Git's credential helpers
// have. If the server then wants to know who it is, Git asks the user.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/percent.h"
#include "base/result.h"
#include "cli/common/credentials.h"
#include "http_client/http_client.h"

namespace quorate::cli {

// QUORATE_SERVER, or the URL in ~/.config/quorate/server, or the socket of an installed server if this account may
// use it, or the default port of this machine.
std::string DefaultServer();

class ApiClient {
 public:
  // `url` is http://HOST[:PORT][/PATH], the same with https://, or unix:PATH, optionally with a final slash.
  // kInvalidArgument otherwise.
  static Result<ApiClient> Make(std::string_view url, std::chrono::seconds timeout);

  // `target` begins with a slash; `body` is JSON or empty. Returns the body of a 2xx answer.
  //   kUnavailable       no server answered in time
  //   the server's code  with the message of its error document
  Result<std::string> Request(std::string_view method, std::string_view target,
                              std::string_view body);

  // As Request(), for an answer that arrives line by line. `on_line` gets each line without its end.
  // The timeout applies to the wait for each piece.
  using OnLine = std::function<void(std::string_view line)>;
  Status ReadLines(std::string_view method, std::string_view target, std::string_view body,
                   const OnLine& on_line);

  // As Request(), for a body of any size that is read while it is sent. It asks for no credential, so call
  // Request() first. Also fails with the error of `next`.
  using NextPiece = std::function<Result<std::string>()>;  // Empty at the end.
  struct Upload {
    std::string type;
    std::optional<std::uint64_t> size{};
    NextPiece next;
  };
  Result<std::string> Transfer(std::string_view method, std::string_view target,
                               const Upload& body);

  // A client with the same credential for another thread. It keeps its connection, so each of its requests
  // must be safe to repeat.
  ApiClient ForThread() const;

  const std::string& url() const { return url_; }
  // The HTTP status of the last request. 0: it got no answer.
  long last_status() const { return last_status_; }
  // Whether the last request was made with neither a token nor a socket.
  bool is_anonymous() const { return !credential_ && socket_.empty(); }

 private:
  // Gets the body of a 2xx answer as it arrives.
  using OnBody = std::function<Status(std::string_view bytes)>;
  Result<std::string> Call(std::string_view method, std::string_view target, std::string_view body,
                           const OnBody& on_body);
  using Answer = http_client::Response;
  Result<Answer> Send(std::string_view method, std::string_view target, std::string_view body,
                      const OnBody& on_body, const Upload* upload = nullptr);
  Result<std::string> BodyOf(Answer answer);

  ApiClient(std::string url, std::string socket, std::chrono::seconds timeout)
      : url_(std::move(url)), socket_(std::move(socket)), timeout_(timeout) {}

  std::string url_;     // Without a final slash.
  std::string socket_;  // Path of a Unix socket; empty: TCP.
  std::chrono::seconds timeout_;
  std::optional<Credential> credential_;  // Whose password is the token.
  long last_status_ = 0;
  std::string authority_;  // PEM file; empty: those of this machine.
  bool looked_ = false;    // For a credential and an authority.
  bool warned_of_age_ = false;
  bool keeps_connection_ = false;
  std::shared_ptr<http_client::HttpClient> kept_;
};

// The error of an error document, {"error":{"code":"...","message":"..."}}. Nothing: it is another
// document.
std::optional<Error> ErrorIn(std::string_view document);

}  // namespace quorate::cli
