#include "server/data/trial_process.h"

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

using TrialResult = Result<archive::TrialReport>;

// For the scratch node's store, and for what is written between two looks at the disk.
constexpr env::FreeSpace kTrialHeadroom{.bytes = 256 << 20, .files = 1000};
constexpr std::chrono::milliseconds kTrialWatchPause(50);
constexpr std::chrono::minutes kTrialTimeout(1);

void VisitOrder(auto& fields, auto& options, auto& request) {
  auto& bucket = options.archive.bucket;
  fields(options.archive.target, options.archive.key_file);
  fields(bucket.endpoint, bucket.region, bucket.credentials, bucket.addressing, bucket.ca_file);
  fields(options.directory, options.reserve.bytes, options.reserve.files, options.bytes_per_second,
         request);
}

struct TrialAnswer {
  std::optional<std::pair<Code, std::string>> error{};
  archive::TrialReport report{};

  void Visit(auto& fields) {
    fields(error, report.last, report.compared, report.packs_read);
    fields(report.state.refs, report.state.config, report.state.lfs);
  }
};

void PrintTrialResult(const TrialResult& result) {
  TrialAnswer answer =
      result ? TrialAnswer{.report = *result}
             : TrialAnswer{.error = std::pair(result.error().code(), result.error().message())};
  FieldWriter writer;
  answer.Visit(writer);
  std::cout << std::move(writer).Take() << std::flush;
}

Status CheckTrialSpace(env::Volume& volume, const TrialOptions& options, std::uint64_t more_bytes) {
  const env::FreeSpace space = QUORATE_TRY(volume.GetFreeSpace());
  if (space.bytes >= options.reserve.bytes + kTrialHeadroom.bytes + more_bytes &&
      space.files >= options.reserve.files + kTrialHeadroom.files) {
    return Ok();
  }
  return Error(Code::kResourceExhausted,
               fmt::format("it does not fit in {}, where {} MiB must stay free", options.directory,
                           (options.reserve.bytes + kTrialHeadroom.bytes) >> 20));
}

TrialResult RestoreOnTrial(const TrialOptions& options, const archive::TrialRequest& request,
                           env::Volume& volume) {
  env::PosixFileSystem disk;
  const archive::ArchiveFiles files =
      QUORATE_TRY(archive::ArchiveFiles::Open(options.archive, disk));
  const std::uint64_t estimate = QUORATE_TRY(archive::EstimateTrialBytes(files, request));
  QUORATE_TRY(CheckTrialSpace(volume, options, estimate));
  const std::unique_ptr<LocalNode> scratch = QUORATE_TRY(LocalNode::Open(options.directory));
  const env::PosixClock clock;
  cluster::RateLimiter limiter(options.bytes_per_second);
  return archive::RunTrial(files, request, scratch->node(), [&](std::size_t bytes) {
    const std::chrono::nanoseconds now = clock.Monotonic();
    env::Sleep(limiter.Add(bytes, now) - now);
    return CheckTrialSpace(volume, options, bytes);
  });
}

// The restore may hang in the target, and Git and the store write without asking. So this thread ends the process.
TrialResult WatchTrial(const TrialOptions& options, const archive::TrialRequest& request) {
  const std::unique_ptr<env::Volume> volume =
      QUORATE_TRY(env::PosixMounts().OpenVolume(options.directory));
  env::Future<TrialResult> result;
  const env::Thread restore("trial", [&, done = result.NewCallback()]() mutable {
    std::move(done)(CatchExceptions([&] { return RestoreOnTrial(options, request, *volume); }));
  });
  for (;;) {
    if (std::optional<TrialResult> ended = result.get({.timeout = kTrialWatchPause})) {
      return *std::move(ended);
    }
    if (pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
        ::poll(&input, 1, 0) > 0) {
      std::_Exit(1);  // The parent has ended.
    }
    if (const Status space = CheckTrialSpace(*volume, options, 0); !space) {
      PrintTrialResult(space.error());
      std::_Exit(0);
    }
  }
}

// A real restore would crash as well. Other signals come from outside.
Error ExplainTrialEnd(int status, std::string_view said) {
  constexpr int kSignalled = 128;
  const int signal = status - kSignalled;
  if (signal == SIGKILL) {
    return {Code::kResourceExhausted, "the restore was killed; it may not fit in memory"};
  }
  return {signal == SIGABRT || signal == SIGSEGV ? Code::kCorruption : Code::kInternal,
          fmt::format("the restore ended with status {}: {}", status, Printable(said))};
}

Result<std::unique_ptr<env::Child>> LaunchTrial(env::ChildLauncher& children) {
  env::ChildOptions options;
  options.argv = {"/proc/self/exe", std::string(kTrialProcessArgument)};
  // It has the credentials of a bucket, and the path of Git.
  for (char** variable = ::environ; *variable != nullptr; ++variable) {
    options.environment.emplace_back(*variable);
  }
  options.background = options.pipe_stdin = options.pipe_stdout = options.pipe_stderr = true;
  return children.Launch(options);
}

TrialResult AskTrialProcess(const TrialOptions& options, const std::string& request,
                            const std::stop_token& cancelled) {
  constexpr std::size_t kReadBytes = 64 << 10;
  constexpr std::size_t kSaidBytesMax = 500;
  env::PosixChildLauncher children;
  const std::unique_ptr<env::Child> child = QUORATE_TRY(LaunchTrial(children));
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
    return Error(Code::kCancelled, "the trial restore was stopped");
  }
  TrialAnswer answer;
  FieldReader reader(output);
  answer.Visit(reader);
  if (status != 0 || !reader.Finish()) {
    return ExplainTrialEnd(status, said);
  }
  return answer.error ? TrialResult(Error(answer.error->first, answer.error->second))
                      : TrialResult(std::move(answer.report));
}

// What an earlier trial has left could stand in for files that the archive lacks.
Status MakeEmptyDirectory(env::FileSystem& disk, const std::string& directory) {
  QUORATE_TRY(disk.RemoveAll(directory));
  return CreatePrivateDirectory(directory);
}

}  // namespace

archive::Trial TrialInChild(TrialOptions options, std::stop_token cancelled) {
  return [options = std::move(options),
          cancelled = std::move(cancelled)](const archive::TrialRequest& request) -> TrialResult {
    env::PosixFileSystem disk;
    if (const Status made = MakeEmptyDirectory(disk, options.directory); !made) {
      return Error(Code::kResourceExhausted,
                   "the scratch folder cannot be used: " + made.error().message());
    }
    TrialResult result = AskTrialProcess(options, request.Encode(), cancelled);
    static_cast<void>(disk.RemoveAll(options.directory));
    return result;
  };
}

int RunTrialProcess() {
  std::signal(SIGPIPE, SIG_IGN);
  std::string line;
  std::getline(std::cin, line);
  const std::string order = HexDecode(line).value_or("");
  TrialOptions options;
  std::string encoded;
  FieldReader reader(order);
  VisitOrder(reader, options, encoded);
  const std::optional<archive::TrialRequest> request = archive::TrialRequest::Decode(encoded);
  if (!reader.Finish() || !request) {
    fmt::print(stderr, "quorate: only quorate itself uses {}\n", kTrialProcessArgument);
    return 2;
  }
  options.archive.bucket.timeout = kTrialTimeout;
  PrintTrialResult(WatchTrial(options, *request));
  return 0;
}

}  // namespace quorate::server
