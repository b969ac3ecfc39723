#include "server/data/restore_test_process.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/catch_exceptions.h"
#include "base/fields.h"
#include "cluster/replication/rate_limiter.h"
#include "env/thread.h"
#include "env/wait.h"
#include "server/data/local_node.h"
#include "server/data/private_directory.h"

namespace quorate::server {
namespace {

using RestoreTestResult = Result<archive::RestoreTestReport>;

// The space for the scratch node's store, and for the data that is written between two checks of
// the disk.
constexpr env::FreeSpace kRestoreTestHeadroom{.bytes = 256 << 20, .files = 1000};
constexpr std::chrono::milliseconds kRestoreTestWatchPause(50);
constexpr std::chrono::minutes kRestoreTestTimeout(1);

void VisitOrder(auto& fields, auto& options, auto& request) {
  auto& bucket = options.archive.bucket;
  fields(options.archive.target, options.archive.key_file);
  fields(bucket.endpoint, bucket.region, bucket.credentials, bucket.addressing, bucket.ca_file);
  fields(options.directory, options.reserve.bytes, options.reserve.files, options.bytes_per_second,
         request);
}

struct RestoreTestAnswer {
  std::optional<std::pair<Code, std::string>> error{};
  archive::RestoreTestReport report{};

  void Visit(auto& fields) {
    fields(error, report.last, report.compared, report.packs_read);
    fields(report.state.refs, report.state.config, report.state.lfs);
  }
};

void PrintRestoreTestResult(const RestoreTestResult& result) {
  RestoreTestAnswer answer =
      result
          ? RestoreTestAnswer{.report = *result}
          : RestoreTestAnswer{.error = std::pair(result.error().code(), result.error().message())};
  FieldWriter writer;
  answer.Visit(writer);
  std::cout << std::move(writer).Take() << std::flush;
}

Status CheckRestoreTestSpace(env::Volume& volume, const RestoreTestOptions& options,
                             std::uint64_t more_bytes) {
  const env::FreeSpace space = QUORATE_TRY(volume.GetFreeSpace());
  if (space.bytes >= options.reserve.bytes + kRestoreTestHeadroom.bytes + more_bytes &&
      space.files >= options.reserve.files + kRestoreTestHeadroom.files) {
    return Ok();
  }
  return Error(Code::kResourceExhausted,
               fmt::format("it does not fit in {}, where {} MiB must stay free", options.directory,
                           (options.reserve.bytes + kRestoreTestHeadroom.bytes) >> 20));
}

RestoreTestResult RestoreForTest(const RestoreTestOptions& options,
                                 const archive::RestoreTestRequest& request, env::Volume& volume) {
  env::PosixFileSystem disk;
  const archive::ArchiveFiles files =
      QUORATE_TRY(archive::ArchiveFiles::Open(options.archive, disk));
  const std::uint64_t estimate = QUORATE_TRY(archive::EstimateRestoreTestBytes(files, request));
  QUORATE_TRY(CheckRestoreTestSpace(volume, options, estimate));
  const std::unique_ptr<LocalNode> scratch = QUORATE_TRY(LocalNode::Open(options.directory));
  const env::PosixClock clock;
  cluster::RateLimiter limiter(options.bytes_per_second);
  return archive::RunRestoreTest(files, request, scratch->node(), [&](std::size_t bytes) {
    const std::chrono::nanoseconds now = clock.Monotonic();
    env::Sleep(limiter.Add(bytes, now) - now);
    return CheckRestoreTestSpace(volume, options, bytes);
  });
}

// The restore may hang in the target, and Git and the store write without asking. So this thread ends the process.
RestoreTestResult WatchRestoreTest(const RestoreTestOptions& options,
                                   const archive::RestoreTestRequest& request) {
  const std::unique_ptr<env::Volume> volume =
      QUORATE_TRY(env::PosixMounts().OpenVolume(options.directory));
  env::Future<RestoreTestResult> result;
  const env::Thread restore("restore-test", [&, done = result.NewCallback()]() mutable {
    std::move(done)(CatchExceptions([&] { return RestoreForTest(options, request, *volume); }));
  });
  for (;;) {
    if (std::optional<RestoreTestResult> ended = result.get({.timeout = kRestoreTestWatchPause})) {
      return *std::move(ended);
    }
    if (pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
        ::poll(&input, 1, 0) > 0) {
      std::_Exit(1);  // The parent has ended.
    }
    if (const Status space = CheckRestoreTestSpace(*volume, options, 0); !space) {
      PrintRestoreTestResult(space.error());
      std::_Exit(0);
    }
  }
}

// A real restore would crash as well. Other signals come from outside.
Error ExplainRestoreTestEnd(int status, std::string_view said) {
  constexpr int kSignalled = 128;
  const int signal = status - kSignalled;
  if (signal == SIGKILL) {
    return {Code::kResourceExhausted, "the restore was killed; it may not fit in memory"};
  }
  return {signal == SIGABRT || signal == SIGSEGV ? Code::kCorruption : Code::kInternal,
          fmt::format("the restore ended with status {}: {}", status, Printable(said))};
}

Result<std::unique_ptr<env::Child>> LaunchRestoreTest(env::ChildLauncher& children) {
  env::ChildOptions options;
  options.argv = {"/proc/self/exe", std::string(kRestoreTestProcessArgument)};
  // It has the credentials of a bucket, and the path of Git.
  for (char** variable = ::environ; *variable != nullptr; ++variable) {
    options.environment.emplace_back(*variable);
  }
  options.background = options.pipe_stdin = options.pipe_stdout = options.pipe_stderr = true;
  return children.Launch(options);
}

RestoreTestResult AskRestoreTestProcess(const RestoreTestOptions& options,
                                        const std::string& request,
                                        const std::stop_token& cancelled) {
  constexpr std::size_t kReadBytes = 64 << 10;
  constexpr std::size_t kSaidBytesMax = 500;
  env::PosixChildLauncher children;
  const std::unique_ptr<env::Child> child = QUORATE_TRY(LaunchRestoreTest(children));
  const std::stop_callback kill(cancelled, [&child] { child->Kill(); });
  FieldWriter order;
  VisitOrder(order, options, request);
  QUORATE_TRY(child->Write(HexEncode(std::move(order).Take()) + "\n"));
  std::string output;
  for (bool more = true; more;) {
    const std::string piece = QUORATE_TRY(child->ReadStdout(kReadBytes));
    output += piece;
    more = !piece.empty();
  }
  const std::string said = QUORATE_TRY(child->ReadStderr(kSaidBytesMax));
  const int status = QUORATE_TRY(child->Wait());
  if (cancelled.stop_requested()) {
    return Error(Code::kCancelled, "the restore test was stopped");
  }
  RestoreTestAnswer answer;
  FieldReader reader(output);
  answer.Visit(reader);
  if (status != 0 || !reader.Finish()) {
    return ExplainRestoreTestEnd(status, said);
  }
  return answer.error ? RestoreTestResult(Error(answer.error->first, answer.error->second))
                      : RestoreTestResult(std::move(answer.report));
}

// The leftovers of an earlier restore test could stand in for files that the archive lacks.
Status MakeEmptyDirectory(env::FileSystem& disk, const std::string& directory) {
  QUORATE_TRY(disk.RemoveAll(directory));
  return CreatePrivateDirectory(directory);
}

}  // namespace

archive::RestoreTestRunner RestoreTestInChild(RestoreTestOptions options,
                                              std::stop_token cancelled) {
  return [options = std::move(options), cancelled = std::move(cancelled)](
             const archive::RestoreTestRequest& request) -> RestoreTestResult {
    env::PosixFileSystem disk;
    if (const Status made = MakeEmptyDirectory(disk, options.directory); !made) {
      return Error(Code::kResourceExhausted,
                   "the scratch folder cannot be used: " + made.error().message());
    }
    RestoreTestResult result = AskRestoreTestProcess(options, request.Encode(), cancelled);
    static_cast<void>(disk.RemoveAll(options.directory));
    return result;
  };
}

int RunRestoreTestProcess() {
  std::signal(SIGPIPE, SIG_IGN);
  std::string line;
  std::getline(std::cin, line);
  const std::string order = HexDecode(line).value_or("");
  RestoreTestOptions options;
  std::string encoded;
  FieldReader reader(order);
  VisitOrder(reader, options, encoded);
  const std::optional<archive::RestoreTestRequest> request =
      archive::RestoreTestRequest::Decode(encoded);
  if (!reader.Finish() || !request) {
    fmt::print(stderr, "quorate: only quorate itself uses {}\n", kRestoreTestProcessArgument);
    return 2;
  }
  options.archive.bucket.timeout = kRestoreTestTimeout;
  PrintRestoreTestResult(WatchRestoreTest(options, *request));
  return 0;
}

}  // namespace quorate::server
