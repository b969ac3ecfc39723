// GitLab's calls at one bad node of three.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cluster/testing/cluster_fixture.h"
#include "env/testing/file_system_wrapper.h"
#include "env/thread.h"
#include "env/wait.h"
#include "gitlab/exchange.h"
#include "gitlab/testing/gitlab_world.h"
#include "net/asio.h"

namespace quorate::gitlab {
namespace {

// Its syncs wait while `hangs` is set.
class HangingDisk final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  Status Sync(const std::string& path) override {
    while (hangs) {
      env::Sleep(std::chrono::milliseconds(10));
    }
    return below().Sync(path);
  }

  std::atomic<bool> hangs{false};
};

// Opens a node, and serves GitLab there. Its internal API allows a write to the branch "held" only after Release().
class GitLabMember {
 public:
  explicit GitLabMember(cluster::World& world) : world_(world), disk_(world.disk) {
    world.options.describe_process = [this] {
      cluster::ProcessDescription process;
      process.gitlab_address = "tcp://" + address();
      return process;
    };
    world.node =
        cluster::Node::Open(world.options, world.EnvWith(disk_, *world.launcher, world.logger))
            .value();
    world.node->membership().Announce(
        "127.0.0.1:1");  // Referrals need an address. Nothing connects to it.
    service::ServiceOptions options;
    options.views_directory = world.node->views_directory();
    layer_ = service::ServiceLayer::Open(options, {.node = *world.node,
                                                   .git = pool_,
                                                   .cache = pool_,
                                                   .commands = pool_,
                                                   .timers = world.timers,
                                                   .children = world.children,
                                                   .files = world.files,
                                                   .clock = world.clock,
                                                   .logger = world.logger,
                                                   .metrics = world.metrics})
                 .value();
    server_ =
        GitLabServer::Start({.host = "127.0.0.1",
                             .advertised_host = "127.0.0.1",
                             .tokens = {std::string(kTestToken)},
                             .storages = {"default"},
                             .rails = {.url = rails_.url(), .secret = "secret"}},
                            {.layer = *layer_,
                             .random = world.random,
                             .outbox_pool = outbox_pool_,
                             .ready = [&world] { return world.node->membership().CheckContact(); }})
            .value();
    port_ = server_->port();
  }
  ~GitLabMember() {
    Stop();
    outbox_pool_.Stop();
    server_.reset();
    layer_.reset();
    pool_.Stop();
    world_.Close();
  }
  GitLabMember(const GitLabMember&) = delete;
  GitLabMember& operator=(const GitLabMember&) = delete;

  std::uint16_t port() const { return port_; }
  std::string address() const { return JoinHostPort("127.0.0.1", port_); }
  void SetHanging(bool hangs) { disk_.hangs = hangs; }
  // Returns the handle of the held write's quarantine.
  std::string AwaitHeld() {
    return handle_.get({.timeout = std::chrono::minutes(1)}).value_or("none");
  }
  void Release() { released_.Set(); }
  void Stop() {
    if (!has_stopped_.exchange(true)) {
      server_->Stop(std::chrono::minutes(2));
    }
  }

 private:
  http_client::LoopbackServer::Reply Judge(const std::string& request) {
    const std::size_t at = request.find("objects/quarantine-");
    if (at != std::string::npos && request.contains("heads/held") &&
        !std::exchange(has_held_, true)) {
      handle_.NewCallback()(request.substr(at, request.find('\\', at) - at));
      released_.Wait();
    }
    return {.body = R"({"status":true,"reference_counter_increased":true,)"
                    R"("reference_counter_decreased":true})",
            .headers = "Content-Type: application/json\r\n"};
  }

  cluster::World& world_;
  HangingDisk disk_;
  env::Future<std::string> handle_;
  env::Event released_;
  bool has_held_ = false;
  std::atomic<bool> has_stopped_{false};
  std::atomic<std::uint16_t> port_{0};
  http_client::LoopbackServer rails_{[this](const std::string& request) { return Judge(request); }};
  env::ThreadPool pool_{{.name = "git", .threads = 4}};
  env::ThreadPool outbox_pool_{{.name = "outbox", .threads = GitLabServer::kOutboxThreads}};
  std::unique_ptr<service::ServiceLayer> layer_;
  std::unique_ptr<GitLabServer> server_;
};

// The node with the index 2 is the bad one. Each call has a new connection, unless it is given one.
class FailoverTest : public cluster::ClusterTest {
 protected:
  void SetUp() override {
    for (std::size_t index = 0; index < members_.size(); ++index) {
      members_[index].emplace(Prepare(index));
    }
    ASSERT_TRUE(Eventually([&] { return node(2).meta().members().voters.size() == 3; }));
    ASSERT_EQ(Create(0, "project.git"), "OK");
    ASSERT_EQ(Commit(0, "main"), "OK");
    ASSERT_EQ(Find(2, "main"), "found");
  }
  void TearDown() override {
    network_.Heal();
    for (auto& member : members_) {
      member->SetHanging(false);
      member->Release();
    }
    held_ = {};
    for (auto& member : members_) {
      member->Stop();
    }
  }

  cluster::Node& node(std::size_t index) { return *nodes_[index]->node; }
  void CutOff() {
    network_.Cut(AddressOf(2), AddressOf(0));
    network_.Cut(AddressOf(2), AddressOf(1));
  }
  void Fill(std::size_t index) {
    nodes_[index]->mounts.SetSpace("", env::FreeSpace{.bytes = 0, .files = 1 << 30});
    EXPECT_TRUE(Eventually([&] { return !node(index).repositories().CheckWritable(); }));
  }

  static gitaly::Repository Project(const std::string& path = "project.git") {
    gitaly::Repository repository;
    repository.set_storage_name("default");
    repository.set_relative_path(path);
    repository.set_gl_repository("project-1");
    return repository;
  }
  template <class... Messages>
  TestAnswer Call(std::size_t index, const std::string& rpc, const Messages&... messages) {
    return TestClient(members_[index]->address()).Call(rpc, {messages.SerializeAsString()...});
  }
  std::string Create(std::size_t index, const std::string& path) {
    gitaly::CreateRepositoryRequest request;
    *request.mutable_repository() = Project(path);
    return Call(index, "RepositoryService/CreateRepository", request).verdict();
  }
  // Makes a branch with a new file. A second execution would fail, because the file exists.
  std::string Commit(std::size_t index, const std::string& branch) {
    gitaly::UserCommitFilesRequest first;
    gitaly::UserCommitFilesRequestHeader& header = *first.mutable_header();
    *header.mutable_repository() = Project();
    header.mutable_user()->set_gl_id("user-1");
    header.mutable_user()->set_name("Ann");
    header.mutable_user()->set_email("ann@example.org");
    header.set_branch_name(branch);
    header.set_commit_message("add a file");
    gitaly::UserCommitFilesRequest second;
    second.mutable_action()->mutable_header()->set_file_path(branch);
    return Call(index, "OperationService/UserCommitFiles", first, second).verdict();
  }
  std::string Find(std::size_t index, const std::string& branch,
                   gitaly::Repository repository = Project()) {
    gitaly::FindCommitRequest request;
    *request.mutable_repository() = std::move(repository);
    request.set_revision(branch);
    const TestAnswer answer = Call(index, "CommitService/FindCommit", request);
    return answer.verdict() == "OK" && answer.As<gitaly::FindCommitResponse>().has_commit()
               ? "found"
               : answer.verdict();
  }
  // Begins a write that waits for GitLab, and returns its quarantine.
  gitaly::Repository Hold(std::size_t index) {
    held_ = env::Thread("held", [this, index] { EXPECT_EQ(Commit(index, "held"), "OK"); });
    gitaly::Repository quarantine = Project();
    quarantine.set_git_object_directory(members_[index]->AwaitHeld());
    quarantine.add_git_alternate_object_directories("objects");
    return quarantine;
  }
  // "serving", "not serving" or "refused".
  static std::string Health(TestClient& client) {
    const TestAnswer answer = client.Call("/grpc.health.v1.Health/Check", {""});
    if (answer.verdict() != "OK") {
      return "refused";
    }
    return answer.As<proto::HealthCheckResponse>().status() == proto::HealthCheckResponse::SERVING
               ? "serving"
               : "not serving";
  }
  // A node that stops or becomes unready sends its connections away once. A TestClient that connects just then
  // loses its call, so tests first wait for one of these two.
  static bool AwaitEnd(asio::ip::tcp::socket& connection) {
    connection.non_blocking(true);
    return Eventually([&] {
      std::array<char, 256> bytes{};
      boost::system::error_code failed;
      connection.read_some(asio::buffer(bytes), failed);
      return failed && failed != asio::error::would_block;
    });
  }
  bool AwaitSentAway() {
    return Eventually(
        [&] { return nodes_[2]->logger.Count("connections of GitLab sent away") > 0; });
  }

  std::array<std::optional<GitLabMember>, 3> members_;
  env::Thread held_;
};

TEST_F(FailoverTest, ANodeServesWithoutItsLinkToTheLeaders) {
  const gitaly::Repository quarantine = Hold(0);
  network_.Cut(AddressOf(0), AddressOf(2));
  EXPECT_TRUE(
      Eventually([&] { return node(2).membership().NextHop(node(0).id()) == node(1).id(); }));
  EXPECT_EQ(Commit(1, "before"), "OK");
  EXPECT_EQ(Find(2, "before"), "found");
  EXPECT_EQ(Commit(2, "after"), "OK");
  EXPECT_EQ(Find(0, "after"), "found");
  EXPECT_EQ(Create(2, "other.git"), "OK");
  EXPECT_EQ(Find(2, "main", quarantine), "found");
  EXPECT_FALSE(node(2).membership().DescribeNodes().front().alive)
      << "the status still shows the cut";
}

TEST_F(FailoverTest, ANodeThatIsCutOffSendsConnectionsAwayUntilItIsBack) {
  TestClient kept(members_[2]->address());
  EXPECT_EQ(Health(kept), "serving");
  CutOff();
  EXPECT_TRUE(Eventually([&] { return Health(kept) == "refused"; }));
  network_.Heal();
  EXPECT_TRUE(Eventually([&] { return Health(kept) == "serving"; }));
  EXPECT_EQ(Commit(2, "back"), "OK");
}

TEST_F(FailoverTest, AQuarantineOnAnUnreachableNodeIsUnavailableElsewhere) {
  const std::string rpc = "CommitService/FindCommit";
  gitaly::FindCommitRequest request;
  *request.mutable_repository() = Project();
  request.set_revision("main");
  request.set_revision(Call(2, rpc, request).As<gitaly::FindCommitResponse>().commit().id());
  *request.mutable_repository() = Hold(2);
  CutOff();
  EXPECT_EQ(Call(0, rpc, request).status.code, grpc::StatusCode::kUnavailable);
  EXPECT_TRUE(AwaitSentAway());
  EXPECT_EQ(Call(2, rpc, request).verdict(), "OK");
  EXPECT_NE(Find(2, "main").find("cut off"), std::string::npos);
}

TEST_F(FailoverTest, ANodeThatStopsRelaysNewWritesAndFinishesItsOwn) {
  const gitaly::Repository quarantine = Hold(2);
  asio::io_context context;
  asio::ip::tcp::socket idle(context);
  idle.connect({asio::ip::address_v4::loopback(), members_[2]->port()});
  TestClient kept(members_[2]->address());
  EXPECT_EQ(Health(kept), "serving");  // So the node has accepted the idle connection too.
  const env::Thread stop("stop", [this] { members_[2]->Stop(); });
  EXPECT_TRUE(AwaitEnd(idle));
  EXPECT_TRUE(Eventually([&] { return Health(kept) == "not serving"; }));
  EXPECT_EQ(Commit(2, "late"), "OK");
  EXPECT_EQ(Create(2, "late.git"), "OK");
  EXPECT_EQ(Find(2, "late"), "found");
  EXPECT_EQ(Find(2, "main", quarantine), "found");
  EXPECT_EQ(Find(0, "main", quarantine), "found");
  members_[2]->Release();
}

TEST_F(FailoverTest, AFullNodeHasOthersCreateAndFork) {
  Fill(2);
  EXPECT_EQ(Create(2, "new.git"), "OK");
  gitaly::CreateForkRequest fork;
  *fork.mutable_repository() = Project("fork.git");
  *fork.mutable_source_repository() = Project();
  EXPECT_EQ(Call(2, "RepositoryService/CreateFork", fork).verdict(), "OK");
  EXPECT_EQ(Find(2, "main", Project("fork.git")), "found");

  Fill(0);
  Fill(1);
  EXPECT_NE(Create(2, "last.git").find("disk is almost full"), std::string::npos);
}

TEST_F(FailoverTest, ARelayedCallIsNotRelayedAgain) {
  Fill(2);
  gitaly::CreateRepositoryRequest request;
  *request.mutable_repository() = Project("new.git");
  TestClient client(members_[2]->address());
  const auto call =
      client.Start("RepositoryService/CreateRepository", {{std::string(kRelayedKey), "1"}});
  TestClient::Send(*call, request.SerializeAsString());
  EXPECT_EQ(client.Finish(*call).status.code, grpc::StatusCode::kUnavailable);
  EXPECT_EQ(Create(0, "new.git"), "OK") << "nothing was done";
}

TEST_F(FailoverTest, ANodeWhoseDiskHangsRelays) {
  Hold(2);  // Keeps its connections open. Its internal API now answers no other write.
  members_[2]->SetHanging(true);
  ASSERT_TRUE(Eventually([&] { return !node(2).membership().CheckDisksServe(/*creates=*/false); }));
  ASSERT_TRUE(AwaitSentAway());
  EXPECT_EQ(Commit(2, "relayed"), "OK");
  EXPECT_EQ(Find(2, "relayed"), "found");

  members_[0]->SetHanging(true);
  members_[1]->SetHanging(true);
  EXPECT_TRUE(Eventually([&] { return node(2).membership().CheckContact().has_value(); }))
      << "no node is better";
}

}  // namespace
}  // namespace quorate::gitlab
