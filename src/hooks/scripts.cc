#include "hooks/scripts.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <system_error>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "env/thread.h"
#include "env/wait.h"
#include "git/command.h"
#include "git/pack/pack_format.h"
#include "git/protocol/push_report.h"
#include "hooks/hook_files.h"
#include "hooks/refusal.h"
#include "objects/damage_watch.h"
#include "txn/git_view.h"

namespace quorate::hooks {
namespace {

constexpr std::size_t kSaidBytesMax = 64 << 10;
constexpr int kCannotRun = 126;
constexpr int kTimedOut = -1;  // No exit status is negative.
constexpr int kNotStarted = -2;
constexpr int kKilled = 128;  // Plus the signal.

using Clock = std::chrono::steady_clock;

// The words of the first line, as the kernel reads it: a program and at most one argument. To start
// it ourselves needs no permission to execute files in the data directory.
std::vector<std::string> ProgramOf(std::string_view script) {
  constexpr std::string_view kBlank = " \t\r";
  std::string_view line = script.substr(0, script.find('\n'));
  line.remove_prefix(std::min(line.find_first_not_of("#! \t"), line.size()));
  line.remove_suffix(line.size() - (line.find_last_not_of(kBlank) + 1));
  const std::size_t end = std::min(line.find_first_of(kBlank), line.size());
  std::vector<std::string> words = {std::string(line.substr(0, end))};
  if (const std::size_t next = line.find_first_not_of(kBlank, end); next != std::string::npos) {
    words.emplace_back(line.substr(next));
  }
  return words;
}

// Kills a child when its time is up.
class Guard {
 public:
  Guard(env::Child& child, Clock::time_point deadline)
      : thread_("script-guard", [this, &child, deadline] {
          if (!ended_.Wait({.timeout = deadline - Clock::now()})) {
            late_ = true;
            child.Kill();
          }
        }) {}
  ~Guard() { End(); }

  // Whether it has killed the child. It does not from now on.
  bool End() {
    ended_.Set();
    thread_ = {};
    return late_;
  }

 private:
  env::Event ended_;
  bool late_ = false;
  env::Thread thread_;  // Last, because it uses the others.
};

std::string LinesOf(const std::vector<Scripts::Move>& moves) {
  std::string lines;
  for (const Scripts::Move& move : moves) {
    lines += fmt::format("{} {} {}\n", move.before.ToHex(), move.after.ToHex(), move.ref);
  }
  return lines;
}

// Git's own sample of `update` refuses every push to a repository without one.
Status WriteDescription(env::FileSystem& files, const Scripts::Push& push,
                        const std::string& git_dir) {
  const std::vector<std::string> set =
      QUORATE_TRY(push.snapshot.FindConfig(push.repository.id(), "gitweb.description"));
  return files.WriteFile(git_dir + "/description",
                         (set.empty() ? push.repository.name() : set.back()) + "\n");
}

// Returns an object directory with the packs of the push and nothing else. Scripts may write into it.
Result<std::string> MakeQuarantine(env::FileSystem& files, const Scripts::Push& push,
                                   const std::string& git_dir) {
  const std::string path = git_dir + "/objects/incoming";
  QUORATE_TRY(files.CreateDirectories(path + "/pack"));
  if (push.new_objects.empty()) {
    return path;
  }
  for (const std::string& name : QUORATE_TRY(files.List(push.new_objects + "/pack"))) {
    const std::string from = fmt::format("{}/pack/{}", push.new_objects, name);
    const std::string to = fmt::format("{}/pack/{}", path, name);
    // `du` counts a hard link, but none reaches another disk.
    if (::link(from.c_str(), to.c_str()) != 0 && ::symlink(from.c_str(), to.c_str()) != 0) {
      return Error(Code::kInternal,
                   fmt::format("link {}: {}", to, std::generic_category().message(errno)));
    }
  }
  return path;
}

// `git checkout -f` removes a file from a work tree only if the index lists it. The kept index goes with the replica.
std::string KeptIndexOf(std::string_view scope, const Scripts::Push& push) {
  const std::filesystem::path objects = push.repository.objects().objects_directory();
  return objects.parent_path() / ("script-index-" + Sha256(scope).ToHex().substr(0, 16));
}

// Without its index a script still runs, as after a change of leader.
void CopyIndex(env::FileSystem& files, const std::string& from, const std::string& to) {
  if (const Result<std::string> index = files.ReadFile(from)) {
    static_cast<void>(files.WriteFile(to, *index));
  }
}

// A power cut may have torn the kept file, and Git refuses to work with a damaged index.
void RestoreIndex(env::FileSystem& files, const std::string& kept, const std::string& git_dir,
                  git::ObjectFormat format) {
  const Result<std::string> read = files.ReadFile(kept);
  const std::string_view index = read ? *read : std::string_view();
  const std::size_t hash_bytes = git::HexSize(format) / 2;
  if (index.size() <= hash_bytes) {
    return;
  }
  const std::string_view content = index.substr(0, index.size() - hash_bytes);
  if (index.ends_with(git::PackChecksum(format, content))) {
    static_cast<void>(files.WriteFile(git_dir + "/index", index));
  }
}

}  // namespace

// A script of the server, or a custom hook.
struct Scripts::Program {
  std::string name;  // The event, or the path below `custom_hooks`.
  std::string_view text;
  bool is_custom = false;

  static std::vector<Program> CustomOnes(const Push& push, std::string_view event) {
    std::vector<Program> programs;
    if (push.custom != nullptr) {
      for (HookProgram& hook : FindHookPrograms(push.custom->files, event)) {
        programs.push_back({.name = std::move(hook.path), .text = hook.text, .is_custom = true});
      }
    }
    return programs;
  }
  // `scripts` outlives the result.
  static std::vector<Program> All(const Push& push, std::string_view event,
                                  const std::vector<Entry>& scripts) {
    std::vector<Program> programs = CustomOnes(push, event);
    for (const Entry& script : scripts) {
      programs.push_back({.name = script.event, .text = script.script->text});
    }
    return programs;
  }
};

// How to run a script.
struct Scripts::Run {
  std::string git_dir;
  std::vector<std::string> environment;
  Clock::time_point deadline;
  objects::DamageWatch* damage;  // Of the repository.
  std::vector<std::string> arguments{};
  std::string input{};
  std::shared_ptr<const void> removal{};  // Removes git_dir in the end.
  bool may_leave_processes = false;
  mutable int examinations_left = 2;

  // With a repository for `push`.
  static Result<Run> Of(Scripts& scripts, const Push& push);
  // For `post-receive`, with the index that is kept for `scope`.
  static Result<Run> AfterCommit(Scripts& scripts, const Push& push, std::string_view scope);
};

Result<std::string> Scripts::MakeRepository(const Push& push) {
  const std::string path = fmt::format("{}/{}", options_.directory, ++made_);
  const auto info = QUORATE_TRY(push.snapshot.FindRepository(push.repository.id()));
  if (!info) {
    return Error(Code::kNotFound, "the repository was deleted");
  }
  std::vector<std::string> objects = {push.repository.objects().objects_directory()};
  if (!push.new_objects.empty()) {
    objects.push_back(push.new_objects);
  }
  QUORATE_TRY(deps_.files.CreateDirectories(options_.directory));
  const auto exists = [&push](const git::ObjectId& id) {
    return push.repository.objects().Contains(id);
  };
  QUORATE_TRY(txn::WriteGitView(deps_.files, push.snapshot, *info, path, std::move(objects),
                                {.for_scripts = true, .as_of = push.committed, .exists = exists}));
  return path;
}

Result<Scripts::Run> Scripts::Run::Of(Scripts& scripts, const Push& push) {
  Run run{.git_dir = QUORATE_TRY(scripts.MakeRepository(push)),
          .environment = {},
          .deadline = Clock::now() + scripts.options_.time_max,
          .damage = &push.repository.objects().damage()};
  run.removal = std::shared_ptr<const void>(
      nullptr, [&files = scripts.deps_.files, path = run.git_dir](const void*) {
        // What cannot be removed goes with the next start.
        const Status ignored = files.RemoveAll(path);
        static_cast<void>(ignored);
      });
  QUORATE_TRY(WriteDescription(scripts.deps_.files, push, run.git_dir));
  run.environment = {"PATH=" + scripts.options_.path_variable,
                     "HOME=" + run.git_dir,
                     "LANG=C.UTF-8",
                     "GIT_DIR=" + run.git_dir,
                     "GIT_NO_REPLACE_OBJECTS=1",
                     "QUORATE_REPOSITORY=" + push.repository.name(),
                     "QUORATE_USER=" + push.user,
                     "QUORATE_TRANSACTION=" + HexEncode(push.transaction)};
  // Git in a script gets the same bound on its threads as the server's own Git processes.
  std::ranges::copy_if(
      git::MakeCommand({}).environment, std::back_inserter(run.environment),
      [](const std::string& one) { return one.starts_with("GIT_CONFIG_PARAMETERS="); });
  if (!push.protocol.empty()) {
    run.environment.push_back("QUORATE_PROTOCOL=" + push.protocol);
  }
  if (!push.options.empty()) {
    run.environment.push_back(fmt::format("GIT_PUSH_OPTION_COUNT={}", push.options.size()));
  }
  for (std::size_t i = 0; i < push.options.size(); ++i) {
    run.environment.push_back(fmt::format("GIT_PUSH_OPTION_{}={}", i, push.options[i]));
  }
  if (push.custom != nullptr) {
    std::ranges::copy(push.custom->variables, std::back_inserter(run.environment));
    QUORATE_TRY(
        WriteHookFiles(scripts.deps_.files, push.custom->files, run.git_dir + "/custom_hooks"));
  }
  return run;
}

Result<Scripts::Run> Scripts::Run::AfterCommit(Scripts& scripts, const Push& push,
                                               std::string_view scope) {
  env::FileSystem& files = scripts.deps_.files;
  Run run = QUORATE_TRY(Of(scripts, push));
  run.input = LinesOf(push.moves);
  run.may_leave_processes = true;
  const std::string kept = KeptIndexOf(scope, push);
  RestoreIndex(files, kept, run.git_dir, push.repository.format());
  // When the last process of the script has ended, and before GIT_DIR is removed.
  run.removal = std::shared_ptr<const void>(
      nullptr, [&files, kept, git_dir = run.git_dir, removal = run.removal](const void*) {
        CopyIndex(files, git_dir + "/index", kept);
      });
  return run;
}

// Returns the exit status, kTimedOut or kNotStarted. What the script says is also about why it could not run.
int Scripts::Execute(const Program& program, const Run& run, std::string& said) {
  const std::string folder = run.git_dir + (program.is_custom ? "/custom_hooks" : "/hooks");
  const std::string path = fmt::format("{}/{}", folder, program.name);
  Status written = deps_.files.CreateDirectories(folder);
  if (written && !program.is_custom) {
    written = deps_.files.WriteFile(path, program.text);
  }
  // Standard output becomes standard error: one pipe keeps the lines in their order.
  // The pipe for standard output becomes descriptor 9. Background work inherits it even if it redirects
  // its output, so its end shows that all work has ended.
  env::ChildOptions options;
  options.argv = {"/bin/sh", "-c", "exec \"$@\" 9>&1 >&2", "hook"};
  if (!program.is_custom || program.text.starts_with("#!")) {
    std::ranges::move(ProgramOf(program.text), std::back_inserter(options.argv));
  }
  options.argv.push_back(path);
  options.argv.insert(options.argv.end(), run.arguments.begin(), run.arguments.end());
  options.environment = run.environment;
  options.directory = run.git_dir;
  options.pipe_stdin = true;
  options.pipe_stdout = run.may_leave_processes;
  options.pipe_stderr = true;
  options.may_leave_processes = run.may_leave_processes;
  Result<std::unique_ptr<env::Child>> launched =
      written ? deps_.children.Launch(options) : std::move(written).error();
  if (!launched) {
    said +=
        fmt::format("error: hook {} cannot run: {}\n", program.name, launched.error().message());
    return kNotStarted;
  }
  env::Child& child = **launched;
  const std::size_t said_before = said.size();
  child.OnStderr([&said](std::string_view bytes) {
    said += bytes.substr(0, kSaidBytesMax - std::min(said.size(), kSaidBytesMax));
  });
  Guard guard(child, run.deadline);
  const Status ignored = child.Write(run.input);  // A script need not read its input.
  static_cast<void>(ignored);
  child.CloseStdin();
  const Result<int> status = child.Wait();
  if (guard.End()) {
    said += fmt::format("error: hook {} took longer than {} s and was killed\n", program.name,
                        std::chrono::duration<double>(options_.time_max).count());
    return kTimedOut;
  }
  if (run.may_leave_processes) {
    background_.Keep(*std::move(launched), run.removal);
  }
  // Most failures are plain refusals, and `update` may refuse thousands of references.
  if (status && *status != 0 && run.examinations_left > 0) {
    --run.examinations_left;
    run.damage->Examine(std::string_view(said).substr(said_before));
  }
  return status ? *status : kNotStarted;
}

Result<Scripts::Verdict> Scripts::Validate(const access::AccessTable& table, const Push& push) {
  Verdict verdict{.refusals = std::vector<std::string>(push.moves.size()), .said = {}};
  const std::string& name = push.repository.name();
  const std::vector<Entry> set_before = table.ScriptsOf(name, "pre-receive");
  const std::vector<Entry> set_updates = table.ScriptsOf(name, "update");
  const std::vector<Program> before = Program::All(push, "pre-receive", set_before);
  const std::vector<Program> updates = Program::All(push, "update", set_updates);
  if (push.moves.empty() || (before.empty() && updates.empty())) {
    return verdict;
  }
  const auto hold = QUORATE_TRY(push.repository.objects().PrepareForGit());
  Run run = QUORATE_TRY(Run::Of(*this, push));
  // With it, Git refuses to change references.
  const std::string quarantine = QUORATE_TRY(MakeQuarantine(deps_.files, push, run.git_dir));
  run.environment.push_back("GIT_QUARANTINE_PATH=" + quarantine);
  run.environment.push_back("GIT_OBJECT_DIRECTORY=" + quarantine);
  run.environment.push_back(git::AlternatesVariable({run.git_dir + "/objects"}));
  run.input = LinesOf(push.moves);
  for (const Program& script : before) {
    if (Execute(script, run, verdict.said) != 0) {
      std::ranges::fill(verdict.refusals, git::reason::kPreReceiveHookDeclined);
      return verdict;
    }
  }
  run.input.clear();
  for (const Program& script : updates) {
    for (std::size_t i = 0; i < push.moves.size(); ++i) {
      const Move& move = push.moves[i];
      run.arguments = {move.ref, move.before.ToHex(), move.after.ToHex()};
      const int status = verdict.refusals[i].empty() ? Execute(script, run, verdict.said) : 0;
      if (status == kTimedOut) {
        // The time belongs to the whole push, so the references that passed are refused too.
        std::ranges::fill(verdict.refusals, git::reason::kHookDeclined);
        return verdict;
      }
      if (status != 0) {
        verdict.refusals[i] = git::reason::kHookDeclined;
      }
    }
  }
  return verdict;
}

Status Scripts::Tell(const Entry& script, const Push& push) {
  const auto hold = QUORATE_TRY(push.repository.objects().PrepareForGit());
  const Run run = QUORATE_TRY(Run::AfterCommit(*this, push, script.scope));
  std::string said;
  const int status = Execute({.name = script.event, .text = script.script->text}, run, said);
  if (status == 0) {
    return Ok();
  }
  constexpr std::size_t kLastWords = 500;
  std::string reason =
      fmt::format("exit status {}: {}", status < 0 ? kCannotRun : status,
                  Printable(said.substr(said.size() - std::min(said.size(), kLastWords))));
  // A script that was ended, for example by a stop of the service, has not decided anything.
  const bool refuses = status > 0 && status != kKilled + SIGKILL && status != kKilled + SIGTERM;
  return refuses ? Refusal(std::move(reason)) : Error(Code::kUnavailable, std::move(reason));
}

Result<Scripts::Told> Scripts::TellCustom(const Push& push) {
  const auto hold = QUORATE_TRY(push.repository.objects().PrepareForGit());
  const Run run = QUORATE_TRY(Run::AfterCommit(*this, push, "custom hooks"));
  Told told;
  for (const Program& program : Program::CustomOnes(push, "post-receive")) {
    told.failed = told.failed || Execute(program, run, told.said) != 0;
  }
  return told;
}

}  // namespace quorate::hooks
