#include "service/read/query_child.h"

#include <fmt/format.h>

#include <atomic>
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

#include "net/side_tasks.h"
#include "service/channel.h"
#include "service/service_child.h"

namespace quorate::service {
namespace {

// One process, or two of which the second reads the output of the first. Belongs to the strand of the request.
class Pipeline {
 public:
  explicit Pipeline(const Services& services) : deps_(services.deps) {}

  Awaitable<Status> Start(std::vector<git::CommandLine> commands, std::string_view input,
                          std::stop_token cancelled) {
    tasks_.emplace(co_await asio::this_coro::executor);
    for (git::CommandLine& command : commands) {
      Result<std::unique_ptr<ServiceChild>> child =
          co_await ServiceChild::Launch(deps_.children, deps_.git, std::move(command));
      if (!child) {
        co_return child.error();
      }
      children_.push_back(*std::move(child));
    }
    on_cancel_.emplace(std::move(cancelled), [this] { Kill(); });
    for (std::size_t i = 0; i < children_.size(); ++i) {
      tasks_->Start([this, i, input] { return Feed(i, input); });
      tasks_->Start([this, i] { return CollectErrors(*children_[i]); });
    }
    co_return Ok();
  }

  Awaitable<std::string_view> Read() { return children_.back()->ReadOutput(); }

  Awaitable<Result<query::GitOutcome>> Finish(bool kills) {
    if (kills) {
      Kill();
    }
    co_await tasks_->Join();
    on_cancel_.reset();
    Result<int> status = 0;
    for (const std::unique_ptr<ServiceChild>& child : std::exchange(children_, {})) {
      Result<int> own = co_await child->Wait();
      status = status && *status == 0 ? std::move(own) : std::move(status);
    }
    tasks_.reset();
    if (!status) {
      co_return status.error();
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
  std::vector<std::unique_ptr<ServiceChild>> children_;
  std::optional<net::SideTasks> tasks_;
  std::optional<std::stop_callback<std::function<void()>>> on_cancel_;
  std::string errors_;
};

git::CommandLine WithoutRepository(const Services& services, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "git");
  return {.argv = std::move(arguments),
          .environment = {"PATH=" + services.options.path_variable, "GIT_DIR=/nonexistent",
                          "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL=/dev/null"}};
}

Result<query::GitOutcome> RunPipeline(Worker& worker, std::vector<git::CommandLine> commands,
                                      std::string_view input, const query::Sink& output) {
  net::Pauser& pauser = worker.pauser();
  Pipeline pipeline(worker.services());
  Status going = pauser.Await<Status>(
      [&] { return pipeline.Start(std::move(commands), input, worker.cancelled()); });
  while (going) {
    const auto piece = pauser.Await<std::string_view>([&pipeline] { return pipeline.Read(); });
    if (piece.empty()) {
      break;
    }
    going = output(piece);
  }
  auto outcome =
      pauser.Await<Result<query::GitOutcome>>([&] { return pipeline.Finish(/*kills=*/!going); });
  QUORATE_TRY(going);
  return worker.cancelled().stop_requested() ? ClientGone() : std::move(outcome);
}

}  // namespace

Result<query::GitOutcome> RunQueryChild(Worker& worker, git::QuerySource& objects,
                                        const query::GitCommand& command,
                                        const query::Sink& output) {
  static std::atomic<std::uint64_t> files{0};
  const Services& services = worker.services();
  const git::GitProcess process = QUORATE_TRY(objects.PrepareGit(command.arguments));
  std::vector<git::CommandLine> commands = {{process.options.argv, process.options.environment}};
  std::vector<std::string>& environment = commands.front().environment;
  // Patterns match letters, not bytes, as they do for a person's Git.
  std::erase_if(environment, [](const std::string& variable) {
    return variable.starts_with("PATH=") || variable.starts_with("LC_ALL=");
  });
  environment.insert(environment.end(), {"PATH=" + services.options.path_variable,
                                         "LC_CTYPE=C.UTF-8", "GIT_ATTR_NOSYSTEM=1"});
  environment.insert(environment.end(), command.environment.begin(), command.environment.end());
  std::string file;
  if (!command.attributes.empty()) {
    file = fmt::format("{}/attributes-{}", services.options.views_directory, ++files);
    QUORATE_TRY(services.deps.files.WriteFile(file, command.attributes));
    commands.front().argv.insert(commands.front().argv.begin() + 1,
                                 {"-c", "core.attributesFile=" + file});
  }
  if (!command.then.empty()) {
    commands.push_back(WithoutRepository(services, command.then));
  }
  Result<query::GitOutcome> outcome =
      RunPipeline(worker, std::move(commands), command.input, output);
  if (!file.empty()) {
    static_cast<void>(services.deps.files.RemoveAll(file));  // The next start removes what is left.
  }
  return outcome;
}

}  // namespace quorate::service
