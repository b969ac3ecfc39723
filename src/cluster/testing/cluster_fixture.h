// ClusterTest runs several nodes in one process, on real files and threads. The nodes reach one
// another through memory. Balancing, repacking, pruning and scrubbing are paused until a test
// resumes them.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "cluster/cluster_admin.h"
#include "cluster/common/paused_tasks.h"
#include "cluster/testing/world.h"
#include "env/posix/child.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "peer/testing/memory_links.h"

namespace quorate::cluster {

class ClusterTest : public ::testing::Test {
 public:
  ClusterTest() { QUORATE_CHECK(SetPausedTasks(paused_)); }
  ~ClusterTest() override {
    if (HasFailure()) {
      PrintLogs();
    }
    for (auto& node : nodes_) {
      if (node != nullptr) {
        node->Close();
      }
    }
    QUORATE_CHECK(SetPausedTasks({}));
  }

 protected:
  // This timeout is long enough for a busy machine. It affects only how late a failure is noticed.
  static constexpr std::chrono::seconds kWaitMax{60};

  static std::string AddressOf(std::size_t index) { return "node-" + std::to_string(index); }

  void Resume(std::string_view task) {
    QUORATE_CHECK(std::erase(paused_, task) == 1);
    QUORATE_CHECK(SetPausedTasks(paused_));
  }

  // Prepares a node without starting it. All nodes but the first join the first node.
  World& Prepare(std::size_t index) {
    if (nodes_.size() <= index) {
      nodes_.resize(index + 1);
    }
    nodes_[index] =
        std::make_unique<World>(folder_.path() + "/" + std::to_string(index), LogMode::kRaft);
    World& node = *nodes_[index];
    node.options.peer_address = AddressOf(index);
    node.options.sync_interval = std::chrono::milliseconds(300);
    node.options.transactions.log_bytes_kept = log_bytes_kept_;
    node.launcher = &launcher_;
    node.options.idle_close_after = idle_close_after_;
    if (index > 0) {
      node.options.join = {AddressOf(0)};
    }
    node.options.links = [this](peer::Identity& self,
                                peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
      return network_.NewLinks(self, std::move(handlers));
    };
    configure_(node.options);
    return node;
  }

  World& Start(std::size_t index) { return Start(Prepare(index)); }

  static World& Start(World& node) {
    const Status opened = node.Open();
    EXPECT_TRUE(opened) << opened.error().ToString();
    return node;
  }
  void Stop(std::size_t index) {
    nodes_[index]->Close();
    nodes_[index].reset();
  }

  // Starts three nodes, and creates a repository in which the key "k" has the value "1". Returns
  // its partition.
  PartitionId Replicate(const std::string& name) {
    Start(0);
    Start(1);
    Start(2);
    EXPECT_TRUE(nodes_[0]->Create(name));
    EXPECT_TRUE(Write(*nodes_[0], name, "k", "1"));
    EXPECT_EQ(Read(*nodes_[2], name, "k"), "1");
    EXPECT_TRUE(Eventually(
        [&] { return nodes_[2]->node->admin().DescribePartitions()->front().voters.size() == 3; }));
    return nodes_[2]->node->repositories().List()->front().partition;
  }

  PartitionId ReplicateAndCloseLast(const std::string& name) {
    const PartitionId partition = Replicate(name);
    nodes_[2]->Close();
    return partition;
  }

  static bool Eventually(const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + kWaitMax;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > end) {
        return false;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return true;
  }

  static std::size_t VotersOf(World& node, const std::string& name) {
    const auto partitions = node.node->admin().DescribePartitions();
    for (const PartitionDescription& partition : *partitions) {
      if (partition.repositories == std::vector{name}) {
        return partition.voters.size();
      }
    }
    return 0;
  }

  static std::vector<NodeId> VotersOfLast(World& node) {
    std::vector<NodeId> voters = node.node->admin().DescribeCluster()->partitions.back().voters;
    std::ranges::sort(voters);
    return voters;
  }

  // Opens a repository, and retries because the node may not have heard of it yet, or may not have
  // its replica.
  static std::shared_ptr<Repository> Open(World& node, const std::string& name) {
    World::Found found = Error(Code::kNotFound, "");
    EXPECT_TRUE(Eventually([&] {
      found = node.Find(name);
      return found.has_value();
    })) << found.error().ToString();
    return found ? *found : nullptr;
  }
  static Status Write(World& node, const std::string& name, const std::string& key,
                      const std::string& value) {
    const std::shared_ptr<Repository> repository = Open(node, name);
    if (repository == nullptr) {
      return Error(Code::kNotFound, name);
    }
    // Like a push, the write begins from the committed state.
    QUORATE_TRY(World::Read(*repository, key));
    return World::Write(*repository, key, value);
  }
  static std::string Read(World& node, const std::string& name, const std::string& key) {
    std::string answer = "no repository";
    // A replica that lacks entries waits for a copy, and then closes.
    Eventually([&] {
      const std::shared_ptr<Repository> repository = Open(node, name);
      if (repository == nullptr) {
        return true;
      }
      const auto value = World::Read(*repository, key);
      answer = value ? value->value_or("nothing") : value.error().ToString();
      return value || (value.error().message() != "the partition is closing" &&
                       !value.error().message().starts_with("the replica on this node is behind"));
    });
    return answer;
  }

  // Commits one file, without a reference to it.
  static Result<git::SmallPush> Push(World& node, const std::string& name, std::string_view text) {
    const std::shared_ptr<Repository> repository = Open(node, name);
    if (repository == nullptr) {
      return Error(Code::kNotFound, name);
    }
    const git::SmallPush push = git::MakeSmallPush(repository->format(), text);
    const auto receiver = repository->objects().NewReceiver();
    QUORATE_TRY(receiver->Write(push.pack));
    std::unique_ptr<objects::QuarantinedPack> pack = QUORATE_TRY(receiver->Finish());
    QUORATE_TRY(pack->Persist());  // This does nothing if the log will hold the pack.
    txn::Transaction transaction = QUORATE_TRY(repository->transactions().Begin({}));
    QUORATE_TRY(transaction.StagePack(repository->id(), std::move(pack)));
    auto [done, result] = World::Promise<Result<txn::CommitOutcome>>();
    repository->transactions().Commit(std::move(transaction), std::move(done));
    QUORATE_TRY(result.get());
    return push;
  }

  std::uint64_t log_bytes_kept_ = txn::TransactionManagerOptions().log_bytes_kept;
  std::function<void(NodeOptions&)> configure_ = [](NodeOptions&) {};
  env::PosixChildLauncher launcher_;
  env::ThreadPool pool_{{.name = "network", .threads = 2}};
  env::PosixTimers timers_;
  env::PosixClock clock_;
  peer::MemoryNetwork network_{pool_, timers_, clock_};
  env::TemporaryFolder folder_;
  std::chrono::nanoseconds idle_close_after_ = NodeOptions().idle_close_after;
  std::vector<std::unique_ptr<World>> nodes_;

 private:
  void PrintLogs() const {
    for (const auto& node : nodes_) {
      if (node != nullptr) {
        for (const std::string& line : node->logger.lines()) {
          std::cout << node->options.peer_address << ": " << line << '\n';
        }
      }
    }
  }

  std::vector<std::string> paused_{kPausableTasks.begin(), kPausableTasks.end()};
};

}  // namespace quorate::cluster
