// GitProcess: one run of the caller's `git`. Unlike env::Child it inherits the environment and the process
// group, so that Git can ask on the terminal and ends with Ctrl-C.
//
// Used by one thread; calls block. The destructor ends a process that still runs.
#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/posix/file_descriptor.h"

namespace quorate::cli {

struct GitCall {
  std::vector<std::string> words;  // After "git".
  std::string input{};
  std::vector<std::string> environment{};  // NAME=VALUE sets a variable, and NAME removes it.
  bool shows_errors = false;               // Standard error is that of this process.
};

class GitProcess {
 public:
  // With `before`, the process reads the output of that one instead of `call.input`.
  static Result<std::unique_ptr<GitProcess>> Start(const GitCall& call,
                                                   GitProcess* before = nullptr);
  ~GitProcess();
  GitProcess(const GitProcess&) = delete;
  GitProcess& operator=(const GitProcess&) = delete;

  // The next piece of the output; empty at its end.
  Result<std::string> Read();
  // Returns the rest of the output, and waits for the end. kInternal, with Git's reason: it failed.
  Result<std::string> Finish();
  // What the process has written to standard error.
  std::string errors() const;

 private:
  GitProcess() = default;
  int Reap();

  pid_t pid_ = 0;
  env::FileDescriptor output_;
  env::FileDescriptor errors_;
};

// Start() and Finish().
Result<std::string> RunGit(const GitCall& call);

// The non-empty pieces of `text` between separators. They point into it.
std::vector<std::string_view> Pieces(std::string_view text, char separator = '\n');

}  // namespace quorate::cli
