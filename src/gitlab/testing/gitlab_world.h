// GitLabTest: a GitLabServer on a real node in this process, with a gRPC client and a stand-in for GitLab's internal API.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"
#include "gitlab/internal/gitaly.h"
#include "gitlab/server.h"
#include "gitlab/token.h"
#include "grpc/client_pool.h"
#include "hooks/scripts.h"
#include "http_client/testing/loopback_server.h"
#include "net/context_life.h"

namespace quorate::gitlab {

inline constexpr std::string_view kTestToken = "token-of-the-test";

// All messages of an answer, and its status. A call that has broken off has kUnknown.
struct TestAnswer {
  grpc::CallStatus status{};
  std::vector<std::string> messages{};

  // "OK", or like "NotFound: the message".
  std::string verdict() const {
    return status.code == grpc::StatusCode::kOk
               ? "OK"
               : std::string(grpc::StatusName(status.code)) + ": " + status.message;
  }
  // All messages as one, with their lists joined. Expects that the call has succeeded.
  template <class Response>
  Response As() const {
    EXPECT_EQ(verdict(), "OK");
    Response all;
    for (const std::string& message : messages) {
      EXPECT_TRUE(all.MergeFromString(message));
    }
    return all;
  }
  // The bytes that the messages have in their field 1.
  std::string data() const {
    std::string all;
    for (const std::string& message : messages) {
      gitaly::CreateBundleResponse piece;
      EXPECT_TRUE(piece.ParseFromString(message));
      all += piece.data();
    }
    return all;
  }
  template <class Detail>
  Detail DetailAs() const {
    proto::RichStatus rich;
    Detail detail;
    EXPECT_TRUE(rich.ParseFromString(status.details) && rich.details_size() == 1 &&
                rich.details(0).type_url().ends_with("/" + detail.GetTypeName()) &&
                detail.ParseFromString(rich.details(0).value()))
        << verdict();
    return detail;
  }
};

// Keeps one connection, which moves bytes only within Receive() and Finish(). For one thread. Outlives its calls.
class TestClient {
 public:
  explicit TestClient(std::string address) : endpoint_{.address = std::move(address)} {}
  ~TestClient() { Await(pool_.Close()); }
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  // `rpc` is "Service/Method" of Gitaly, or a whole path that begins with a slash.
  std::shared_ptr<grpc::Call> Start(const std::string& rpc, grpc::Metadata metadata = {}) {
    metadata.emplace_back("authorization",
                          MakeToken(kTestToken, clock_.WallUnix() / std::chrono::seconds(1)));
    return pool_.Start(endpoint_, rpc.starts_with('/') ? rpc : "/gitaly." + rpc,
                       std::move(metadata));
  }
  static void Send(grpc::Call& call, const std::string& message) {
    call.Queue(grpc::FrameHead(message.size()) + message);
  }
  // Nothing after the last message.
  std::optional<std::string> Receive(grpc::Call& call) {
    std::optional<std::string> message;
    Await(ReadInto(call, message));
    return message;
  }
  // Waits for the rest of the answer. It does not end the requests.
  TestAnswer Finish(grpc::Call& call) {
    TestAnswer answer;
    while (std::optional<std::string> message = Receive(call)) {
      answer.messages.push_back(*std::move(message));
    }
    answer.status =
        call.status().value_or(grpc::CallStatus{grpc::StatusCode::kUnknown, call.link_failure()});
    return answer;
  }
  TestAnswer Call(const std::string& rpc, const std::vector<std::string>& messages) {
    const std::shared_ptr<grpc::Call> call = Start(rpc);
    for (const std::string& message : messages) {
      Send(*call, message);
    }
    call->EndRequests();
    return Finish(*call);
  }

 private:
  static Awaitable<void> ReadInto(grpc::Call& call, std::optional<std::string>& message) {
    Result<std::optional<std::string>> read = co_await call.Read();
    if (read) {
      message = *std::move(read);
    }
  }
  void Await(Awaitable<void> work) {
    bool done = false;
    const auto busy = asio::make_work_guard(*context_);
    asio::co_spawn(*context_, std::move(work), [&done](const std::exception_ptr&) { done = true; });
    context_->restart();
    while (!done) {
      context_->run_one();
    }
  }

  const grpc::Endpoint endpoint_;
  env::PosixClock clock_;
  const std::shared_ptr<asio::io_context> context_ = net::ContextLife::MakeContext();
  grpc::ClientPool pool_{context_->get_executor(), clock_};
};

// Real time, of which a test can skip hours. The date stays, so that tokens hold.
class SkippingClock final : public env::Clock {
 public:
  std::chrono::nanoseconds Monotonic() const override {
    return clock_.Monotonic() + skipped_.load();
  }
  std::chrono::microseconds WallUnix() const override { return clock_.WallUnix(); }
  void Skip(std::chrono::nanoseconds time) { skipped_ = skipped_.load() + time; }

 private:
  env::PosixClock clock_;
  std::atomic<std::chrono::nanoseconds> skipped_{std::chrono::nanoseconds(0)};
};

// The server starts in SetUp(), so the constructor of a derived fixture can change `options_` and `world_.options`.
class GitLabTest : public ::testing::Test {
 protected:
  void SetUp() override {
    QUORATE_CHECK(world_.Open().has_value());
    service::ServiceOptions options;
    options.views_directory = world_.node->views_directory();
    scripts_.emplace(
        hooks::ScriptOptions{.directory = options.views_directory + "/scripts",
                             .path_variable = "/usr/bin:/bin",
                             .time_max = std::chrono::minutes(1)},
        hooks::Scripts::Deps{.files = world_.files, .children = world_.children, .pool = pool_});
    layer_ = service::ServiceLayer::Open(options, {.node = *world_.node,
                                                   .git = pool_,
                                                   .cache = pool_,
                                                   .commands = pool_,
                                                   .timers = world_.timers,
                                                   .children = world_.children,
                                                   .files = world_.files,
                                                   .clock = clock_,
                                                   .logger = world_.logger,
                                                   .metrics = world_.metrics,
                                                   .scripts = &*scripts_})
                 .value();
    const auto ready = [this] { return is_ready_ ? Ok() : Error(Code::kUnavailable, "not ready"); };
    server_ = GitLabServer::Start(options_, {.layer = *layer_,
                                             .random = world_.random,
                                             .outbox_pool = outbox_pool_,
                                             .ready = ready})
                  .value();
    client_.emplace(address());
  }
  void TearDown() override {
    client_.reset();
    StopServer();
    server_.reset();
    layer_.reset();
    outbox_pool_.Stop();
    pool_.Stop();
  }
  // Any thread. Only the first call has an effect.
  void StopServer(std::chrono::milliseconds drain = std::chrono::minutes(1)) {
    if (!has_stopped_.exchange(true)) {
      server_->Stop(drain);
    }
  }

  std::string address() const { return JoinHostPort(options_.host, server_->port()); }

  // A request that names a repository.
  template <class Message>
  static Message About(const std::string& path = "project.git") {
    Message request;
    request.mutable_repository()->set_storage_name("default");
    request.mutable_repository()->set_relative_path(path);
    request.mutable_repository()->set_gl_repository("project-1");
    return request;
  }
  template <class... Messages>
  TestAnswer Call(const std::string& rpc, const Messages&... messages) {
    return client_->Call(rpc, {messages.SerializeAsString()...});
  }

  // It allows every write.
  http_client::LoopbackServer rails_{[](const std::string& /*request*/) {
    return http_client::LoopbackServer::Reply{
        .body = R"({"status":true,"reference_counter_increased":true,)"
                R"("reference_counter_decreased":true,"gitlab_version":"19.5.0"})",
        .headers = "Content-Type: application/json\r\n"};
  }};
  const env::TemporaryFolder folder_;
  GitLabOptions options_{.host = "127.0.0.1",
                         .advertised_host = "127.0.0.1",
                         .tokens = {std::string(kTestToken)},
                         .storages = {"default"},
                         .rails = {.url = rails_.url(), .secret = "secret"},
                         .data_directory = folder_.path() + "/data"};
  SkippingClock clock_;  // Of the server and the service layer, but not of the node.
  std::atomic<bool> is_ready_{true};
  std::atomic<bool> has_stopped_{false};
  cluster::World world_{options_.data_directory, cluster::LogMode::kLocal};
  env::ThreadPool pool_{{.name = "git", .threads = 4}};
  env::ThreadPool outbox_pool_{{.name = "outbox", .threads = GitLabServer::kOutboxThreads}};
  std::optional<hooks::Scripts> scripts_;
  std::unique_ptr<service::ServiceLayer> layer_;
  std::unique_ptr<GitLabServer> server_;
  std::optional<TestClient> client_;
};

}  // namespace quorate::gitlab
