// Child processes. The caller owns the child; destroying it kills it (with its whole process group)
// and reaps it, so that no child outlives its request.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::env {

// For each process of a child's tree. 0: no limit.
struct ChildLimits {
  std::uint64_t memory_bytes =
      0;  // Further allocations fail. Files that are mapped for reading do not count.
  std::uint64_t processor_seconds = 0;  // It is then killed.
  std::uint64_t file_bytes = 0;         // SIGXFSZ kills it if it writes a file beyond that size.
  int nice = 0;                         // Added to that of this process.
};

struct ChildOptions {
  std::vector<std::string> argv;         // argv[0] is looked up in PATH.
  std::vector<std::string> environment;  // NAME=VALUE, the whole of it: nothing is inherited.
  std::string directory;                 // Working directory; if empty, that of this process.
  bool background = false;               // Runs with low priority.
  bool pipe_stdin = false;               // Else /dev/null.
  bool pipe_stdout = false;              // Else /dev/null.
  bool pipe_stderr = false;              // Else /dev/null.
  bool may_leave_processes = false;      // Wait() does not kill the rest of the child's group.
  ChildLimits limits{};
};

class Child {
 public:
  virtual ~Child() = default;

  // The parent's ends of the pipes; -1 where there is no pipe or it was closed. A caller may do
  // non-blocking I/O on them instead of using the calls below. The child object keeps ownership.
  // The end of stdin is already non-blocking.
  virtual int stdin_fd() const = 0;
  virtual int stdout_fd() const = 0;
  virtual int stderr_fd() const = 0;
  virtual void CloseStdin() = 0;

  // Blocking writes and reads. Write returns kUnavailable when the child has closed its end. Read
  // returns "" at the end of the stream. While they wait, they also read stderr (up to the amount
  // that ReadStderr() returns), so that a child with many messages does not block.
  virtual Status Write(std::string_view bytes) = 0;
  virtual Result<std::string> ReadStdout(std::size_t size_max) = 0;
  // Returns stderr up to its end. Reads and drops everything beyond `size_max`.
  virtual Result<std::string> ReadStderr(std::size_t size_max) = 0;

  // Passes stderr to `sink` as it arrives, within the calls above and Wait(). ReadStderr() then
  // returns nothing and only waits for the end.
  virtual void OnStderr(std::function<void(std::string_view bytes)> sink) = 0;

  // Waits for the end. The exit status, or 128 + signal. Once only.
  virtual Result<int> Wait() = 0;

  // Kills the child and its process group. Safe from any thread, even during another call, which
  // then returns.
  virtual void Kill() = 0;

  // After Wait(): whether the child's process group still has a process.
  virtual bool HasLeftProcesses() const = 0;
};

class ChildLauncher {
 public:
  virtual ~ChildLauncher() = default;

  // kNotFound: the program does not exist. kResourceExhausted: the system cannot start a process.
  virtual Result<std::unique_ptr<Child>> Launch(const ChildOptions& options) = 0;
  // The bytes that all children and their descendants use now; 0 if that is unknown. Blocks briefly.
  virtual std::uint64_t MeasureMemory() { return 0; }
};

}  // namespace quorate::env
