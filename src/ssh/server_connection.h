// ServerConnection: one HTTP request to the server on this machine, over its socket for SSH.
//
// Everything blocks.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace quorate::ssh {

using Headers = std::vector<std::pair<std::string, std::string>>;

class ServerConnection {
 public:
  // Waits up to `timeout` for a server that is starting. kUnavailable: there is none.
  static Result<ServerConnection> Open(const std::string& socket,
                                       std::chrono::milliseconds timeout);

  ServerConnection(ServerConnection&&) noexcept;
  ServerConnection& operator=(ServerConnection&&) noexcept;
  ~ServerConnection();

  // Sends the head of a request. With `body` pieces follow, and an empty one ends it.
  Status Begin(std::string_view method, std::string_view target, const Headers& headers, bool body);
  // Returns false if the server reads no more. It may have refused the request: ReadHead() comes
  // next in both cases.
  bool Write(std::string_view piece);

  // kUnavailable: the answer has not begun within `timeout`.
  Status AwaitAnswer(std::chrono::milliseconds timeout);
  // Returns the status of the answer.
  Result<unsigned> ReadHead();
  // Empty if the answer has no such header.
  std::string FindHeader(std::string_view name) const;
  // Returns the next bytes of the body, valid until the next call, and none at its end.
  Result<std::string_view> Read();
  Result<std::string> ReadAll();

 private:
  struct Impl;
  explicit ServerConnection(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::ssh
