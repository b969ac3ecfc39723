// The settings of the section [gitlab], with the contents of its files.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "grpc/call.h"

namespace quorate::gitlab {

class SigningKey;

// How to reach GitLab's internal API.
struct RailsOptions {
  std::string url{};  // http://, https:// or http+unix://. Empty: every push is refused.
  std::string secret{};
  std::chrono::milliseconds timeout{300'000};  // Of one request.
};

struct GitLabOptions {
  std::string host{};  // A numeric address. Empty: only the socket.
  std::uint16_t port = 0;
  std::string advertised_host{};      // At which other nodes reach the port.
  std::uint16_t advertised_port = 0;  // 0: the one that it listens on.
  std::string socket{};
  std::string certificate{};  // Files; empty: no TLS.
  std::string key{};
  std::vector<std::string> tokens{};  // The first one also goes to other nodes.
  std::vector<std::string> storages{};
  RailsOptions rails{};
  std::shared_ptr<const SigningKey> signing_key{};  // Null: commits are not signed.
  // Each one that is not empty replaces that part of the committer of a signed commit.
  std::string committer_name{};
  std::string committer_email{};
  bool custom_hooks = false;  // The token may store programs, which pushes run.

  std::string version{};  // Of this program.
  std::string data_directory{};
  int threads = 1;
  std::size_t connections_max = 4096;
  std::size_t calls_max = 2048;  // Further ones are refused, except those about a push that waits.
  grpc::CallLimits limits{};

  bool signs() const { return signing_key != nullptr; }
};

}  // namespace quorate::gitlab
