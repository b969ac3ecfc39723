// A client that sends any bytes, valid or not, over a socket to this machine.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::http {

// Every wait ends after 20 s. The constructor aborts if it cannot connect.
class RawClient {
 public:
  explicit RawClient(std::uint16_t port);
  explicit RawClient(const std::string& unix_socket);
  ~RawClient();

  RawClient(const RawClient&) = delete;
  RawClient& operator=(const RawClient&) = delete;

  // Returns false if the server closed the connection.
  bool Send(std::string_view bytes);
  // Returns everything up to and including `end`, or less if the connection ends before.
  std::string ReadUntil(std::string_view end);
  // Returns a response head and a body of the length in its Content-Length.
  std::string ReadResponse();
  std::string ReadToEnd();
  // Closes the sending side. The client can still read.
  void CloseSending();
  void Close();

 private:
  bool Fill();

  int socket_;
  std::string held_;  // Received and not yet returned.
};

// Returns `text` as one gzip stream.
std::string Gzip(std::string_view text);

}  // namespace quorate::http
