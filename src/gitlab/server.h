// GitLabServer: serves Gitaly's protocol for one node.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "env/random.h"
#include "gitlab/options.h"
#include "service/layer.h"

namespace quorate::gitlab {

// All outlive the server.
struct GitLabDeps {
  service::ServiceLayer& layer;
  env::Random& random;
  env::StrandPool& outbox_pool;   // With kOutboxThreads threads; may block.
  std::function<Status()> ready;  // Whether the node serves. Any thread; must not block.
  // Precedes Node::GiveUp(), after which no transaction begins. May block.
  std::function<void()> before_giving_up = [] {};
};

// Safe from any thread.
class GitLabServer {
 public:
  static constexpr int kOutboxThreads = 6;

  // Listens when it returns. Fails like net::Listener::Start(), or names a file or a setting. Blocks.
  static Result<std::unique_ptr<GitLabServer>> Start(GitLabOptions options, GitLabDeps deps);
  ~GitLabServer();
  GitLabServer(const GitLabServer&) = delete;
  GitLabServer& operator=(const GitLabServer&) = delete;

  std::uint16_t port() const;
  // Adds what other nodes and `cluster status` must know.
  void Describe(cluster::ProcessDescription& process) const;
  // For `quorate gitlab check`: what this node has not understood in requests.
  std::vector<std::string> DescribeUnknownFields() const;
  // Reads the files of the certificate now.
  void ReadCertificate();

  // Sends GOAWAY, and relays new writes. It listens until the running writes have ended, because GitLab calls back while
  // it validates them. What still runs after `drain` is cut off. Blocks. Once, before the destructor.
  void Stop(std::chrono::milliseconds drain);

 private:
  class Impl;
  explicit GitLabServer(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::gitlab
