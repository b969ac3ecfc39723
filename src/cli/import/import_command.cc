#include "cli/import/import_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/api_path.h"
#include "base/mutex.h"
#include "cli/common/answers.h"
#include "cli/common/long_lists.h"
#include "cli/common/terminal.h"
#include "cli/import/report.h"
#include "cli/import/scratch_folder.h"
#include "cli/import/tasks.h"
#include "env/thread.h"
#include "env/wait.h"
#include "git/object/fsck_levels.h"
#include "git/repository_name.h"

namespace quorate::cli {
namespace {

constexpr std::chrono::seconds kImportProgressPeriod(2);

Result<std::vector<ImportTask>> ReadImportTasks(const RepoImportArguments& arguments) {
  if (arguments.list.empty()) {
    return TasksOfSource(arguments.source, arguments.as);
  }
  const std::ifstream file(arguments.list == "-" ? "/dev/stdin" : arguments.list);
  if (!file) {
    return Error(Code::kNotFound, fmt::format("cannot read the list {}", arguments.list));
  }
  std::ostringstream text;
  text << file.rdbuf();
  return TasksOfList(text.str(), arguments.as);
}

// Asks only for names that no repository has now, so an ordinary update costs one request.
Status FindPresentNames(ApiClient& client, std::vector<ImportTask>& tasks) {
  std::set<std::string> names;
  QUORATE_TRY(
      ForEachRepository(client, [&names](const Json& one) { names.insert(Text(one, "name")); }));
  for (ImportTask& task : tasks) {
    if (!task.error.empty() || names.contains(task.name) || !git::CheckRepositoryName(task.name)) {
      continue;
    }
    const Result<Json> found = Ask(client, "GET", RepositoryApiPath(task.name));
    if (found && Text(*found, "name") != task.name) {
      task.present_name = Text(*found, "name");
    } else if (!found && found.error().code() != Code::kNotFound) {
      task.error = found.error().message();
    }
  }
  return Ok();
}

// Runs the tasks on several threads, and prints their progress. Each thread writes only the reports of its tasks.
class ImportRun {
 public:
  ImportRun(const std::vector<ImportTask>& tasks, const RepoImportArguments& arguments)
      : tasks_(tasks), arguments_(arguments), reports_(tasks.size()), steps_(tasks.size()) {}

  std::vector<ImportReport> Run(const ApiClient& client) {
    std::vector<env::Thread> threads;
    while (threads.size() < std::min(arguments_.jobs, tasks_.size())) {
      threads.emplace_back("import", [this, &client] { Work(client.ForThread()); });
    }
    while (
        !env::RetryUntil({.pause = std::chrono::milliseconds(5), .timeout = kImportProgressPeriod},
                         [this] { return done_ >= tasks_.size(); })) {
      ShowSteps();
    }
    threads.clear();
    return std::move(reports_);
  }

 private:
  void Work(ApiClient client) {
    for (std::size_t i = next_++; i < tasks_.size(); i = next_++) {
      const ShowProgress progress = [this, i](const std::string& line) { NoteStep(i, line); };
      reports_[i] =
          ImportRepository(client, tasks_[i], arguments_.options, progress, server_is_gone_);
      ShowEnd(i);
    }
  }

  void NoteStep(std::size_t task, const std::string& line) {
    const MutexLock lock(mutex_);
    steps_[task] = line;
  }

  // The newest line of each import that runs, unless it was shown before.
  void ShowSteps() {
    const MutexLock lock(mutex_);
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      if (!steps_[i].empty()) {
        Show(fmt::format("{}: {}", tasks_[i].name, std::exchange(steps_[i], {})));
      }
    }
  }

  void ShowEnd(std::size_t task) {
    const MutexLock lock(mutex_);
    steps_[task].clear();
    Show(fmt::format("[{}/{}] {}: {}", ++done_, tasks_.size(), tasks_[task].name,
                     reports_[task].Outcome(arguments_.options.dry_run)));
  }

  void Show(const std::string& line) const {
    if (!arguments_.json) {
      Print("{}\n", line);
      std::fflush(stdout);
    }
  }

  const std::vector<ImportTask>& tasks_;
  const RepoImportArguments& arguments_;
  std::vector<ImportReport> reports_;
  std::atomic<std::size_t> next_ = 0;
  std::atomic<std::size_t> done_ = 0;
  std::atomic<bool> server_is_gone_ = false;
  Mutex mutex_;
  std::vector<std::string> steps_ QUORATE_GUARDED_BY(mutex_);
};

bool LacksLfsFile(const ImportReport& report) {
  return std::ranges::any_of(
      report.left_out, [](const Omission& one) { return one.kind == Omission::Kind::kLfsFile; });
}

// One line for standard error.
Status SummarizeImports(const std::vector<ImportReport>& reports, const ImportOptions& options) {
  const auto first = std::ranges::find(reports, false, &ImportReport::is_complete);
  if (first == reports.end()) {
    return Ok();
  }
  const auto missing = std::ranges::find(first->left_out, true, &Omission::is_missing);
  std::string reason = first->error.empty() ? missing->name + ": " + missing->reason : first->error;
  if (!options.allows_missing_lfs && std::ranges::any_of(reports, LacksLfsFile)) {
    reason += fmt::format("; {} accepts missing LFS files", kAllowMissingLfs);
  }
  return Error(Code::kInternal,
               fmt::format("{} of {} repositories are not complete; {}: {}",
                           std::ranges::count(reports, false, &ImportReport::is_complete),
                           reports.size(), first->name, reason));
}

}  // namespace

Status RepoImport(ApiClient& client, const RepoImportArguments& arguments) {
  std::vector<ImportTask> tasks = QUORATE_TRY(ReadImportTasks(arguments));
  // Finds the credential, so that the threads need not ask for it. A node without a majority answers, too.
  if (Result<std::string> known = client.Request("GET", "/api/v1/whoami", ""); !known) {
    return std::move(known).error();
  }
  // Without --update, the second source for a repository is refused where it differs from the first.
  if (arguments.options.update && tasks.size() > 1) {
    QUORATE_TRY(FindPresentNames(client, tasks));
  }
  CheckTaskNames(tasks);
  ScratchFolder::RemoveAbandoned();
  const std::vector<ImportReport> reports = ImportRun(tasks, arguments).Run(client);
  if (arguments.json) {
    PrintImportJson(reports, arguments.options.dry_run);
  } else {
    Print("\n");
    PrintImportTable(reports, arguments.options.dry_run);
  }
  std::fflush(stdout);
  return SummarizeImports(reports, arguments.options);
}

std::string FaultOfFsckOption(const std::string& value) {
  const std::size_t equals = value.find('=');
  if (equals == std::string::npos) {
    return "give an id of git-fsck(1) and a level, such as hasDotgit=warn";
  }
  const Status known =
      git::FsckLevels().Apply({.id = value.substr(0, equals), .level = value.substr(equals + 1)});
  return known ? "" : known.error().message();
}

}  // namespace quorate::cli
