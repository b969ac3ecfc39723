// A whole server on a real node, and functions that send requests to it.
#pragma once

#include <gtest/gtest.h>

#include <iostream>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "cluster/testing/world.h"
#include "env/testing/full_disk.h"
#include "env/testing/scripted_children.h"
#include "env/testing/temporary_folder.h"
#include "git/protocol/pkt_line.h"
#include "http/server.h"
#include "http/testing/raw_client.h"

namespace quorate::http {

inline const std::string kZero(40, '0');

// Prints a response body of pkt-lines, one packet a line. Side bands are marked with "1 " and "2 ".
inline std::string ShowPackets(std::string_view body) {
  std::string shown;
  for (;;) {
    const auto packet = git::TakePacket(body);
    if (!packet || !packet->has_value()) {
      return shown + std::string(body);
    }
    switch ((*packet)->kind) {
      case git::Packet::Kind::kData:
        shown += std::string(git::WithoutNewline((*packet)->payload)) + "\n";
        break;
      case git::Packet::Kind::kFlush:
        shown += "flush\n";
        break;
      default:
        shown += "delimiter\n";
    }
  }
}

// Headers of a protocol v2 request.
inline const std::string kV2 = "Git-Protocol: version=2\r\n";

inline std::string Packets(const std::vector<std::string>& lines, bool flush = true) {
  std::string body;
  for (const std::string& line : lines) {
    git::AppendPacket(body, line);
  }
  if (flush) {
    git::AppendFlush(body);
  }
  return body;
}

// The body of a v2 fetch.
inline std::string V2Fetch(const std::vector<std::string>& arguments) {
  std::string body = Packets({"command=fetch\n"}, false);
  git::AppendDelimiter(body);
  return body + Packets(arguments);
}

// Returns the text of one side band, all packets together.
inline std::string BandText(std::string_view body, char band) {
  std::string text;
  for (;;) {
    const auto packet = git::TakePacket(body);
    if (!packet || !packet->has_value()) {
      return text;
    }
    const std::string_view payload = (*packet)->payload;
    if (!payload.empty() && payload.front() == band) {
      text += payload.substr(1);
    }
  }
}

// A pool whose tasks a test can hold back. Safe from any thread.
class HeldPool final : public env::StrandPool {
 public:
  explicit HeldPool(env::StrandPool& pool) : pool_(pool) {}

  std::unique_ptr<env::Strand> NewStrand() override { return pool_.NewStrand(); }
  void Post(env::Task task) override {
    const std::lock_guard lock(mutex_);
    if (held_) {
      tasks_.push_back(std::move(task));
    } else {
      pool_.Post(std::move(task));
    }
  }

  void Hold() {
    const std::lock_guard lock(mutex_);
    held_ = true;
  }
  std::size_t held() {
    const std::lock_guard lock(mutex_);
    return tasks_.size();
  }
  void Release() {
    const std::lock_guard lock(mutex_);
    held_ = false;
    for (env::Task& task : std::exchange(tasks_, {})) {
      pool_.Post(std::move(task));
    }
  }

 private:
  env::StrandPool& pool_;
  std::mutex mutex_;  // Guards the members below.
  bool held_ = false;
  std::vector<env::Task> tasks_;
};

class ServerTest : public ::testing::Test {
 public:
  ~ServerTest() override {
    if (HasFailure()) {
      for (const std::string& line : logger_.lines()) {
        std::cerr << line << "\n";
      }
    }
    StopServer();
    commands_.Stop();
    git_.Stop();
    cache_.Stop();
  }

 protected:
  ServerTest() {
    options_.threads = 2;
    QUORATE_CHECK(world_.Open().has_value());
    StartServer();
  }

  void StartServer() {
    StopServer();
    service_options_.views_directory = world_.node->views_directory();
    layer_ = service::ServiceLayer::Open(service_options_, {.node = *world_.node,
                                                            .git = pool_,
                                                            .cache = disk_,
                                                            .commands = held_commands_,
                                                            .timers = world_.timers,
                                                            .children = children_,
                                                            .files = disk_full_,
                                                            .clock = clock_,
                                                            .logger = logger_,
                                                            .metrics = metrics_,
                                                            .scripts = scripts_,
                                                            .issuers = issuers_})
                 .value();
    server_ = HttpServer::Start(options_, {.layer = *layer_, .ready = nullptr}).value();
  }
  void StopServer() {
    server_.reset();
    layer_.reset();
  }

  // Sends a request on a new connection and returns the whole response.
  std::string Request(const std::string& method, const std::string& target,
                      const std::string& headers = "", const std::string& body = "") {
    RawClient client(server_->port());
    client.Send(method + " " + target + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n" + headers +
                "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
    return client.ReadToEnd();
  }
  static std::string Status(const std::string& response) { return response.substr(9, 3); }
  static std::string Body(const std::string& response) {
    return response.substr(response.find("\r\n\r\n") + 4);
  }
  std::string Json(const std::string& method, const std::string& target,
                   const std::string& body = "") {
    const std::string response =
        Request(method, target, "Content-Type: application/json\r\n", body);
    return Status(response) + " " + Body(response);
  }

  // The body of a push.
  static std::string PushBody(const std::vector<std::string>& commands,
                              const std::string& capabilities, const std::string& pack) {
    std::string body;
    for (std::size_t i = 0; i < commands.size(); ++i) {
      git::AppendPacket(body,
                        i == 0 ? commands[i] + std::string(1, '\0') + capabilities : commands[i]);
    }
    git::AppendFlush(body);
    return body + pack;
  }
  // Returns the report of a push, followed by the messages on side band 2.
  std::string Push(const std::vector<std::string>& commands, const std::string& pack,
                   const std::string& capabilities = "report-status side-band-64k quiet") {
    const std::string response = Request("POST", "/a.git/git-receive-pack",
                                         "Content-Type: application/x-git-receive-pack-request\r\n",
                                         PushBody(commands, capabilities, pack));
    EXPECT_EQ(Status(response), "200") << response;
    return ShowPackets(BandText(Body(response), '\1')) + BandText(Body(response), '\2');
  }
  // Sends a fetch request with this body and returns the response.
  std::string Fetch(const std::string& body, const std::string& headers = "") {
    return Request("POST", "/a.git/git-upload-pack",
                   "Content-Type: application/x-git-upload-pack-request\r\n" + headers, body);
  }
  // Sends other requests until `done()` returns true. Fails after a long time.
  template <class Done>
  void ServeUntil(Done done) {
    for (int i = 0; i < 10'000 && !done(); ++i) {
      Request("GET", "/livez");
    }
    EXPECT_TRUE(done());
  }
  std::string Refs() {
    return ShowPackets(Body(Request("GET", "/a.git/info/refs?service=git-receive-pack")));
  }

  const env::TemporaryFolder folder_;
  cluster::World world_{folder_.path() + "/data", cluster::LogMode::kLocal};
  env::ThreadPool git_{{.name = "git", .threads = 2}};
  HeldPool pool_{git_};
  env::ThreadPool cache_{{.name = "cache", .threads = 2}};
  HeldPool disk_{cache_};  // For the files of the pack cache.
  env::ThreadPool commands_{{.name = "commands", .threads = 4}};
  HeldPool held_commands_{commands_};
  env::ScriptedChildren children_;  // For `git upload-pack`. world_ has those for `git index-pack`.
  env::PosixFileSystem files_;
  env::FullDisk disk_full_{files_};  // For the server.
  env::PosixClock clock_;
  env::RecordingLogger logger_;
  env::FakeMetrics metrics_;
  // For the next StartServer():
  service::ServiceOptions service_options_;
  HttpOptions options_;
  hooks::Scripts* scripts_ = nullptr;
  oidc::Issuers* issuers_ = nullptr;

  std::unique_ptr<service::ServiceLayer> layer_;
  std::unique_ptr<HttpServer> server_;
};

}  // namespace quorate::http
