// Scripts runs the programs that an administrator has set for pushes, as Git runs its hooks.
//
//   pre-receive    once before the commit: may refuse the push
//   update         for each reference before the commit: may refuse it
//   post-receive   after the commit (webhooks.h)
//
// The custom hooks of a repository of GitLab (hook_files.h) run before those scripts, from GIT_DIR/custom_hooks.
//
// GIT_DIR is a repository made for this run, with the references of the push's snapshot and all
// objects, also those that only this push brings. It is removed afterwards, with all changes.
// Only the index of `post-receive` is kept, beside the objects of the replica.
//
// Safe from any thread; calls block.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/access_table.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "env/child.h"
#include "env/file_system.h"
#include "env/strand.h"
#include "git/object/object_id.h"
#include "hooks/background_work.h"
#include "txn/snapshot.h"

namespace quorate::hooks {

struct CustomHooks;

struct ScriptOptions {
  std::string directory;               // For the repositories; emptied at start by its owner.
  std::string path_variable;           // PATH
  std::chrono::milliseconds time_max;  // For all scripts of a push together.
};

class Scripts {
 public:
  // All outlive it.
  struct Deps {
    env::FileSystem& files;
    env::ChildLauncher& children;
    env::StrandPool& pool;  // Where callers run these calls; for nothing else.
  };
  using Entry = access::AccessTable::ScriptEntry;

  struct Move {
    std::string ref;
    git::ObjectId before;  // Zero: the reference is created.
    git::ObjectId after;   // Zero: it is deleted.
  };
  struct Push {
    cluster::Repository& repository;
    const txn::Snapshot& snapshot;
    std::string new_objects{};  // A Git object directory beside the store's; empty: there is none.
    std::vector<Move> moves{};
    std::string user{};
    std::string transaction{};           // 16 raw bytes.
    std::vector<std::string> options{};  // Of `git push -o`.
    std::string protocol{};  // "http" or "ssh". Empty after the commit: the history lacks it.
    std::optional<Lsn> committed{};  // Its entry. Scripts see the references of that moment.
    const CustomHooks* custom = nullptr;
  };

  Scripts(ScriptOptions options, const Deps& deps) : options_(std::move(options)), deps_(deps) {}

  env::StrandPool& pool() const { return deps_.pool; }

  // Whether a push to the repository has to be validated.
  static bool HasAny(const access::AccessTable& table, std::string_view repository) {
    return !table.ScriptsOf(repository, "pre-receive").empty() ||
           !table.ScriptsOf(repository, "update").empty();
  }

  struct Verdict {
    std::vector<std::string> refusals;  // For each move; empty: allowed.
    std::string said;                   // The output of the scripts.
  };
  // Runs the scripts for `pre-receive`, and those for `update` unless the push is refused.
  Result<Verdict> Validate(const access::AccessTable& table, const Push& push);

  // Runs one script for `post-receive`. kUnavailable: it failed; the message has its last words.
  // Processes that the script leaves keep running, and keep GIT_DIR.
  Status Tell(const Entry& script, const Push& push);

  struct Told {
    bool failed = false;
    std::string said{};
  };
  // Runs the custom hooks for `post-receive`, until one fails. They may leave processes too.
  Result<Told> TellCustom(const Push& push);

 private:
  struct Program;
  struct Run;

  Result<std::string> MakeRepository(const Push& push);
  int Execute(const Program& program, const Run& run, std::string& said);

  const ScriptOptions options_;
  const Deps deps_;
  std::atomic<std::uint64_t> made_{0};  // Names the repositories.
  BackgroundWork background_;
};

}  // namespace quorate::hooks
