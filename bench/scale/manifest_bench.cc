// Measures the archive's manifest with many repositories, on one node in this process and without a network.
//
// The repositories have their keys in the meta partition, and no replicas. Prints one JSON object. Times are processor time
// of the whole process.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <fstream>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "archive/contents/contents.h"
#include "archive/contents/restore_test_index.h"
#include "archive/storage/folder.h"
#include "archive/write/listed_partitions.h"
#include "archive/write/server_writer.h"
#include "base/check.h"
#include "cluster/common/paused_tasks.h"
#include "cluster/meta/catalog_record.h"
#include "cluster/node.h"
#include "env/posix/child.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/mounts.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/random.h"
#include "env/posix/spdlog_logger.h"
#include "env/posix/thread_pool.h"
#include "env/posix/timers.h"
#include "env/wait.h"
#include "txn/blocking.h"

namespace quorate::bench {
namespace {

constexpr std::uint64_t kChanges = 200;  // Of each kind.
constexpr std::uint64_t kFirstPartition = 1000;

// The mean of `count` calls, in milliseconds.
double Measure(std::uint64_t count, const std::function<void(std::uint64_t)>& work) {
  const std::clock_t begun = std::clock();
  for (std::uint64_t i = 0; i < count; ++i) {
    work(i);
  }
  return 1000.0 * static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC /
         static_cast<double>(count);
}

std::int64_t ReadMebibytes(const std::string& field) {
  std::ifstream status("/proc/self/status");
  for (std::string word; status >> word && word != field;) {
  }
  std::int64_t kibibytes = 0;
  status >> kibibytes;
  return kibibytes / 1024;
}

// Also reports by how much the resident memory grows at most.
nlohmann::json MeasureOnce(const std::function<void()>& work) {
  std::ofstream("/proc/self/clear_refs") << "5";  // Resets the peak.
  const std::int64_t before = ReadMebibytes("VmRSS:");
  const double time = Measure(1, [&work](std::uint64_t) { work(); });
  return {{"ms", time}, {"peak_mib", ReadMebibytes("VmHWM:") - before}};
}

struct LoneNode {
  explicit LoneNode(const std::string& data) {
    cluster::NodeOptions options;
    options.data_directory = data;
    node = cluster::Node::Open(options, {core, storage, log, remote, watch, files, mounts, children,
                                         clock, wall, timers, random, logger, metrics})
               .value();
  }
  ~LoneNode() { node->Stop(); }

  env::PosixFileSystem files;
  env::PosixMounts mounts;
  env::PosixChildLauncher children;
  env::PosixClock clock;
  env::WallClock wall{clock};
  env::PosixRandom random;
  env::SpdlogLogger logger{clock, {.level = env::Severity::kWarning, .json = false}};
  env::PrometheusMetrics metrics;
  env::ThreadPool core{{.name = "core", .threads = 2}};
  env::ThreadPool storage{{.name = "storage", .threads = 2}};
  env::ThreadPool log{{.name = "log", .threads = 1}};
  env::ThreadPool remote{{.name = "remote", .threads = 4}};
  env::ThreadPool watch{{.name = "watch", .threads = cluster::kWatchThreads}};
  env::PosixTimers timers;
  std::unique_ptr<cluster::Node> node;
};

class ManifestBench {
 public:
  ManifestBench(const std::string& folder, std::uint64_t repositories)
      : repositories_(repositories),
        host_(folder + "/data"),
        files_(std::make_unique<archive::Folder>(folder + "/archive", host_.files)) {
    QUORATE_CHECK(host_.files.CreateDirectories(files_.address()) && identity_.Check());
  }

  nlohmann::json Run() {
    Fill();
    result_["repositories"] = repositories_;
    result_["node_mib"] = ReadMebibytes("VmRSS:");
    MeasureFullFiles();
    MeasureChanges();
    MeasureReaders();
    return result_;
  }

 private:
  std::int64_t Now() const { return host_.wall.Now().count(); }
  static std::string KeyOf(std::uint64_t i) {
    return fmt::format("{}team-{:05}/project-{:07}", archive::kRepositoryKeys, i / 100, i);
  }
  void Commit(const archive::KeyValues& keys) {
    QUORATE_CHECK(archive::CommitKeys(node_.meta(), keys, {}));
  }
  void WriteManifest() {
    QUORATE_CHECK(txn::AwaitSnapshot(node_.meta()));
    QUORATE_CHECK(writer_.Observe(false, identity_.id()) && writer_.Flush());
  }

  archive::KeyValues KeysOfRepository(std::uint64_t i) {
    const PartitionId partition{kFirstPartition + i};
    const std::int64_t now = host_.wall.NowSeconds();
    const cluster::CatalogRecord record{.state = cluster::CatalogRecord::State::kReady,
                                        .partition = partition,
                                        .default_branch = "refs/heads/main",
                                        .first_members = {ReplicaId{2}, ReplicaId{3}, ReplicaId{4}},
                                        .identity = {.random = host_.random.Next() | 1U}};
    const archive::ArchivedPosition position{
        .archive = identity_.id(),
        .segment = {.range = {Lsn{}, Lsn{5}},
                    .written = now,
                    .tag = archive::DigestOfFile(KeyOf(i))},
        .transaction_id = node_.meta().NewTransactionId().bytes};
    const archive::RestoreTestRecord tested{.archive = identity_.id(),
                                            .state = archive::RestoreTestRecord::State::kPassed,
                                            .since = now,
                                            .not_before = now};
    return {{KeyOf(i), record.Encode()},
            {archive::PositionKeyOf(partition), position.Encode()},
            {archive::RestoreTestKeyOf(partition), tested.Encode()}};
  }

  void Fill() {
    archive::KeyValues keys;
    for (std::uint64_t i = 0; i < repositories_; ++i) {
      keys.merge(KeysOfRepository(i));
      if (i % 1000 == 999 || i + 1 == repositories_) {
        Commit(keys);
        keys.clear();
      }
    }
    // The compactions of the store must not count for the manifest.
    env::RetryUntil(
        {.pause = std::chrono::milliseconds(1), .timeout = std::chrono::minutes(1)}, [] {
          return Measure(1, [](std::uint64_t) { env::Sleep(std::chrono::milliseconds(500)); }) < 20;
        });
  }

  void MeasureFullFiles() {
    result_["first_of_term"] = MeasureOnce([this] { WriteManifest(); });
    result_["full_bytes"] =
        files_.List("server", archive::Storage::Sizes::kWanted).value().front().bytes;
    Commit({{archive::kRewriteManifestKey, "1"}});
    result_["later_full"] = MeasureOnce([this] { WriteManifest(); });
  }

  // Each from before its commit until its file is durable.
  void MeasureChanges() {
    result_["new_user_ms"] = Measure(kChanges, [this](std::uint64_t i) {
      access::AccessChanges::NewUser user;
      user.name = fmt::format("user{}", i);
      user.administrator = true;
      user.token = "laptop";
      QUORATE_CHECK(node_.metadata().ChangeAccess("bench").CreateUser(user));
      WriteManifest();
    });
    result_["deleted_user_ms"] = Measure(kChanges - 1, [this](std::uint64_t i) {
      QUORATE_CHECK(node_.metadata().ChangeAccess("bench").DeleteUser(fmt::format("user{}", i)));
      WriteManifest();
    });
    result_["new_repository_ms"] = Measure(kChanges, [this](std::uint64_t i) {
      Commit(KeysOfRepository(repositories_ + i));
      WriteManifest();
    });
    result_["deleted_repository_ms"] = Measure(kChanges, [this](std::uint64_t i) {
      archive::KeyValues keys = writer_.TakeKeys();
      keys[KeyOf(repositories_ + i)] = std::nullopt;
      Commit(keys);
      WriteManifest();
    });
    result_["idle_round_ms"] = Measure(kChanges, [this](std::uint64_t) { WriteManifest(); });
    result_["files"] = archive::ListManifestFiles(files_).value().size();
  }

  void MeasureReaders() {
    archive::RestoreTestIndex restore_tests(node_.metadata());
    const auto summarize = [&] { QUORATE_CHECK(restore_tests.Summarize(host_.wall.Now())); };
    result_["first_trial_summary"] = MeasureOnce(summarize);
    result_["trial_summary_ms"] = Measure(kChanges, [&](std::uint64_t) { summarize(); });
    archive::ListedPartitions listed;
    result_["read_for_first_deletion"] =
        MeasureOnce([&] { QUORATE_CHECK(listed.Update(files_, Now())); });
    result_["read_for_rehearsals"] = MeasureOnce([this] {
      QUORATE_CHECK(archive::ReadNewestOf(files_, {PartitionId{kFirstPartition}}, Now())
                        .value()
                        .repositories.size() == 1);
    });
    result_["read_for_restore"] = MeasureOnce([this] {
      QUORATE_CHECK(archive::ReadContents(files_, {}).value().repositories.size() == repositories_);
    });
  }

  const std::uint64_t repositories_;
  LoneNode host_;
  cluster::Node& node_ = *host_.node;
  archive::ArchiveFiles files_;
  archive::ArchiveIdentity identity_{{files_, node_.metadata(), host_.random, host_.logger, {}}};
  archive::WriterEpoch writer_epoch_{
      {files_, identity_, node_.metadata(), host_.clock, host_.logger, {}}};
  archive::ServerWriter writer_{
      {writer_epoch_, node_.metadata(), node_.repositories(), host_.clock, {}}};
  nlohmann::json result_;
};

int Main(int argc, char** argv) {
  CLI::App app("The archive's manifest with many repositories, in one process, without a network.");
  std::string folder;
  std::uint64_t repositories = 1'000'000;
  app.add_option("--folder", folder, "an empty folder")->required()->check(CLI::ExistingDirectory);
  app.add_option("--repositories", repositories)->check(CLI::PositiveNumber);
  CLI11_PARSE(app, argc, argv);
  // They would look for the replicas.
  QUORATE_CHECK(
      cluster::SetPausedTasks({cluster::kPausableTasks.begin(), cluster::kPausableTasks.end()}));
  fmt::print("{}\n", ManifestBench(folder, repositories).Run().dump());
  return 0;
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) {
  return quorate::bench::Main(argc, argv);
}
