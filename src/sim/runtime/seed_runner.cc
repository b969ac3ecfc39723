#include "sim/runtime/seed_runner.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include "base/check.h"

namespace quorate::sim {
namespace {

// What a child process writes to one of its files.
class Stream {
 public:
  explicit Stream(int file) : file_(file) {}

  bool ended() const { return file_ < 0; }
  pollfd AsPolled() const { return {.fd = file_, .events = POLLIN, .revents = 0}; }
  const std::string& text() const { return text_; }

  void Read() {
    std::array<char, 4096> buffer;
    const ssize_t got = ::read(file_, buffer.data(), buffer.size());
    if (got > 0) {
      text_.append(buffer.data(), static_cast<std::size_t>(got));
    } else if (got == 0 || errno != EINTR) {
      Close();
    }
  }
  void Close() {
    if (!ended()) {
      ::close(file_);
      file_ = -1;
    }
  }

 private:
  int file_;  // Negative: it has ended.
  std::string text_;
};

// A child process that runs one seed. Its report is "note failure".
struct Worker {
  pid_t pid;
  std::uint64_t seed;
  Stream report;
  Stream words;  // Its standard error.
};

[[noreturn]] void Work(int report_to, std::uint64_t seed,
                       const std::function<SeedReport(std::uint64_t)>& run) {
  const SeedReport report = run(seed);
  const std::string text = fmt::format("{} {}", report.note, report.failure.value_or(""));
  const bool written = ::write(report_to, text.data(), text.size()) ==
                       static_cast<ssize_t>(text.size());  // A pipe takes 64 KiB at once.
  ::_exit(written ? 0 : 2);                                // Skips the parent's destructors.
}

Worker StartWorker(std::uint64_t seed, const std::function<SeedReport(std::uint64_t)>& run) {
  std::array<int, 2> report{};
  std::array<int, 2> words{};
  QUORATE_CHECK(::pipe(report.data()) == 0 && ::pipe(words.data()) == 0);
  std::fflush(nullptr);
  const pid_t pid = ::fork();
  QUORATE_CHECK(pid >= 0);
  if (pid == 0) {
    ::dup2(words[1], STDERR_FILENO);
    Work(report[1], seed, run);
  }
  ::close(report[1]);
  ::close(words[1]);
  return {.pid = pid, .seed = seed, .report = Stream(report[0]), .words = Stream(words[0])};
}

std::string InOneLine(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text;
}

class Runner {
 public:
  Runner(std::uint64_t first, std::uint64_t count, unsigned jobs,
         const std::function<SeedReport(std::uint64_t)>& run)
      : next_(first), end_(first + count), jobs_(jobs), run_(run) {}

  SeedsDone Run(const std::function<void(const SeedsDone&)>& progress) {
    while (true) {
      for (; workers_.size() < jobs_ && next_ < end_ && !done_.failed; ++next_) {
        workers_.push_back(StartWorker(next_, run_));
      }
      if (workers_.empty()) {
        return done_;
      }
      Listen();
      std::erase_if(workers_, [this](Worker& worker) { return Finish(worker); });
      if (progress) {
        progress(done_);
      }
    }
  }

 private:
  void Listen() {
    std::vector<pollfd> files;
    for (const Worker& worker : workers_) {
      files.push_back(worker.report.AsPolled());
      files.push_back(worker.words.AsPolled());
    }
    ::poll(files.data(), files.size(), 500);
    for (std::size_t i = 0; i < workers_.size(); ++i) {
      if (files[2 * i].revents != 0) {
        workers_[i].report.Read();
      }
      if (files[2 * i + 1].revents != 0) {
        workers_[i].words.Read();
      }
    }
  }

  // Returns false if it still runs.
  bool Finish(Worker& worker) {
    const bool matters = !done_.failed || worker.seed < done_.failed->seed;
    if (!matters) {
      ::kill(worker.pid, SIGKILL);
    } else if (!worker.report.ended() || !worker.words.ended()) {
      return false;
    }
    worker.report.Close();
    worker.words.Close();
    int status = 0;
    ::waitpid(worker.pid, &status, 0);
    if (matters) {
      ++done_.count;
      Validate(worker, status);
    }
    return true;
  }

  void Validate(const Worker& worker, int status) {
    if (status != 0) {
      const std::string words = worker.words.text().substr(0, 300);
      Fail(worker.seed, "aborted: " + (words.empty() && WIFSIGNALED(status)
                                           ? fmt::format("signal {}", WTERMSIG(status))
                                           : words));
      return;
    }
    char* at = nullptr;
    done_.note += std::strtoull(worker.report.text().c_str(), &at, 10);
    if (const std::string what(at + 1); !what.empty()) {
      Fail(worker.seed, what);
    }
  }

  void Fail(std::uint64_t seed, const std::string& what) {
    done_.failed = FailedSeed{.seed = seed, .what = InOneLine(what)};
  }

  std::uint64_t next_;
  const std::uint64_t end_;
  const unsigned jobs_;
  const std::function<SeedReport(std::uint64_t)>& run_;
  std::vector<Worker> workers_;
  SeedsDone done_;
};

}  // namespace

SeedsDone RunSeeds(std::uint64_t first, std::uint64_t count, unsigned jobs,
                   const std::function<SeedReport(std::uint64_t seed)>& run,
                   const std::function<void(const SeedsDone&)>& progress) {
  return Runner(first, count, jobs, run).Run(progress);
}

}  // namespace quorate::sim
