#include "service/read/query_child.h"

#include <fmt/format.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/command.h"
#include "net/side_tasks.h"
#include "service/channel.h"
#include "service/service_child.h"

namespace quorate::service {
namespace {

// One process, or two of which the second reads the output of the first. Belongs to the strand of the request.
class Pipeline {
 public:
  Pipeline(const Services& services, const ProcessControl& control)
      : deps_(services.deps), control_(control) {}

  Awaitable<Status> Start(std::vector<env::ChildOptions> commands, std::stop_token cancelled) {
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    tasks_.emplace(executor);
    for (env::ChildOptions& command : commands) {
      Result<std::unique_ptr<ServiceChild>> child = co_await ServiceChild::Launch(
          deps_.children, deps_.git, std::move(command), control_.limits);
      if (!child) {
        co_return child.error();
      }
      children_.push_back(*std::move(child));
    }
    on_cancel_.emplace(std::move(cancelled), [this] { Kill(); });
    for (std::size_t i = 0; i < children_.size(); ++i) {
      if (i > 0 || !control_.feed) {
        tasks_->Start([this, i] { return Feed(i, control_.input); });
      }
      tasks_->Start([this, i] { return CollectErrors(*children_[i]); });
    }
    if (control_.check) {
      watch_.emplace(executor);
      watch_timer_.emplace(executor);
      watch_->Start([this] { return Watch(); });
    }
    co_return Ok();
  }

  // A process that closes its input early says why when it ends.
  Awaitable<void> Write(std::string_view bytes, bool is_last) {
    const Status written = co_await children_.front()->WriteInput(bytes);
    static_cast<void>(written);
    if (is_last) {
      children_.front()->CloseInput();
    }
  }

  // `git archive` writes a zip in pieces of a few bytes, and each piece would cost several changes of thread.
  Awaitable<std::string_view> Read() {
    constexpr std::size_t kShortBytes = 4 << 10;
    constexpr std::chrono::milliseconds kGathering(2);
    if (is_trickling_) {
      asio::steady_timer pause(co_await asio::this_coro::executor, kGathering);
      co_await pause.async_wait(asio::use_awaitable);
    }
    const std::string_view piece = co_await children_.back()->ReadOutput();
    is_trickling_ = control_.gathers_output && piece.size() < kShortBytes;
    co_return piece;
  }

  Awaitable<Result<query::GitOutcome>> Finish(bool kills) {
    if (kills) {
      Kill();
    }
    co_await tasks_->Join();
    on_cancel_.reset();
    if (watch_) {
      watch_timer_.reset();
      co_await watch_->Join();
      watch_.reset();
    }
    Result<int> status = 0;
    for (const std::unique_ptr<ServiceChild>& child : std::exchange(children_, {})) {
      Result<int> own = co_await child->Wait();
      status = status && *status == 0 ? std::move(own) : std::move(status);
    }
    tasks_.reset();
    if (!checked_ || !status) {
      co_return checked_ ? status.error() : checked_.error();
    }
    query::GitOutcome outcome{*status, std::move(errors_)};
    co_return outcome;
  }

 private:
  void Kill() {
    for (const std::unique_ptr<ServiceChild>& child : children_) {
      child->Kill();
    }
  }

  Awaitable<void> Watch() {
    constexpr std::chrono::milliseconds kInterval(200);
    while (watch_timer_ && checked_) {
      error_code ended;
      watch_timer_->expires_after(kInterval);
      co_await watch_timer_->async_wait(asio::redirect_error(asio::use_awaitable, ended));
      checked_ = watch_timer_ ? control_.check() : Ok();
    }
    if (!checked_) {
      Kill();
    }
  }

  // A process that closes its input early says why when it ends.
  Awaitable<void> Feed(std::size_t index, std::string_view input) {
    for (bool more = true; more;) {
      if (index > 0) {
        input = co_await children_[index - 1]->ReadOutput();
      }
      const Status fed = co_await children_[index]->WriteInput(input);
      more = index > 0 && !input.empty();
      static_cast<void>(fed);
    }
    children_[index]->CloseInput();
  }

  Awaitable<void> CollectErrors(ServiceChild& child) {
    const std::string errors = co_await child.CollectErrors();
    errors_ += errors;
  }

  const ServiceDeps& deps_;
  const ProcessControl& control_;
  std::vector<std::unique_ptr<ServiceChild>> children_;
  std::optional<net::SideTasks> tasks_;
  std::optional<std::stop_callback<std::function<void()>>> on_cancel_;
  std::optional<net::SideTasks> watch_;
  std::optional<asio::steady_timer> watch_timer_;  // Removing it ends the watch.
  Status checked_;
  std::string errors_;
  bool is_trickling_ = false;
};

// Temporary files that a process reads. They exist as long as this object.
class ProcessFiles {
 public:
  explicit ProcessFiles(const Services& services) : services_(services) {}
  ProcessFiles(const ProcessFiles&) = delete;
  ProcessFiles& operator=(const ProcessFiles&) = delete;
  ~ProcessFiles() {
    for (const std::string& path : paths_) {
      static_cast<void>(services_.deps.files.RemoveAll(path));  // The next start removes the rest.
    }
  }

  // Returns the path.
  Result<std::string> Add(std::string_view content) {
    static std::atomic<std::uint64_t> count{0};
    paths_.push_back(fmt::format("{}/input-{}", services_.options.views_directory, ++count));
    QUORATE_TRY(services_.deps.files.WriteFile(paths_.back(), content));
    return paths_.back();
  }

 private:
  const Services& services_;
  std::vector<std::string> paths_;
};

Status FeedPipeline(Worker& worker, Pipeline& pipeline, const ProcessControl& control) {
  constexpr std::size_t kPieceBytes = 64 << 10;
  std::string pending;
  const auto flush = [&](bool is_last) {
    worker.fiber().Pause([&] { return pipeline.Write(pending, is_last); });
    pending.clear();
    return worker.Pace();
  };
  QUORATE_TRY(control.feed([&](std::string_view bytes) {
    pending += bytes;
    return pending.size() >= kPieceBytes ? flush(/*is_last=*/false) : Ok();
  }));
  return flush(/*is_last=*/true);
}

}  // namespace

Result<query::GitOutcome> RunProcesses(Worker& worker, std::vector<env::ChildOptions> commands,
                                       const ProcessControl& control, const query::Sink& output) {
  net::Fiber& fiber = worker.fiber();
  Pipeline pipeline(worker.services(), control);
  Status going =
      fiber.Await<Status>([&] { return pipeline.Start(std::move(commands), worker.cancelled()); });
  if (going && control.feed) {
    going = FeedPipeline(worker, pipeline, control);
  }
  while (going) {
    const auto piece = fiber.Await<std::string_view>([&pipeline] { return pipeline.Read(); });
    if (piece.empty()) {
      break;
    }
    going = output(piece);
  }
  auto outcome =
      fiber.Await<Result<query::GitOutcome>>([&] { return pipeline.Finish(/*kills=*/!going); });
  QUORATE_TRY(going);
  return worker.cancelled().stop_requested() ? ClientGone() : std::move(outcome);
}

Result<query::GitOutcome> RunQueryChild(Worker& worker, objects::QuerySource& objects,
                                        const query::GitCommand& command,
                                        const env::ChildLimits& limits, const query::Sink& output) {
  const Services& services = worker.services();
  const objects::GitProcess process = QUORATE_TRY(objects.PrepareGit(command.arguments));
  std::vector<env::ChildOptions> commands = {process.options};
  std::vector<std::string>& environment = commands.front().environment;
  // A command may replace the alternates, so that Git sees fewer objects.
  for (const std::string& variable : command.environment) {
    const std::string name = variable.substr(0, variable.find('=') + 1);
    std::erase_if(environment, [&name](const std::string& old) { return old.starts_with(name); });
    environment.push_back(variable);
  }
  ProcessFiles files(services);
  std::vector<std::string>& argv = commands.front().argv;
  if (!command.attributes.empty()) {
    const std::string path = QUORATE_TRY(files.Add(command.attributes));
    argv.insert(argv.begin() + 1, {"-c", "core.attributesFile=" + path});
  }
  if (!command.file.empty()) {
    argv.push_back(QUORATE_TRY(files.Add(command.file)));
  }
  if (!command.then.empty()) {
    commands.push_back(git::MakeCommand(command.then, {"GIT_DIR=/nonexistent"}));
  }
  return RunProcesses(worker, std::move(commands),
                      {.input = command.input,
                       .feed = command.feed,
                       .limits = limits,
                       .gathers_output = command.is_download},
                      output);
}

}  // namespace quorate::service
