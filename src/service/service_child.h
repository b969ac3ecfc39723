// ServiceChild: a `git` process. Coroutines serve its pipes, so no thread waits for it.
#pragma once

#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/child.h"
#include "env/strand.h"
#include "net/asio.h"

namespace quorate::service {

// Belongs to one strand. Destroying it kills the process and waits for its end on the pool.
// REQUIRES: no operation runs at that time.
class ServiceChild {
 public:
  // `launcher` and `pool` outlive it. `command` is from git::MakeCommand().
  static Awaitable<Result<std::unique_ptr<ServiceChild>>> Launch(env::ChildLauncher& launcher,
                                                                 env::StrandPool& pool,
                                                                 env::ChildOptions command,
                                                                 env::ChildLimits limits);
  ~ServiceChild();

  ServiceChild(const ServiceChild&) = delete;
  ServiceChild& operator=(const ServiceChild&) = delete;

  // kUnavailable: the process has closed its input.
  Awaitable<Status> WriteInput(std::string_view bytes);
  void CloseInput();
  // Returns the next output, valid until the next call. Returns an empty view at the end.
  Awaitable<std::string_view> ReadOutput();
  // The same into a buffer of the caller. Returns 0 at the end.
  Awaitable<std::size_t> ReadOutput(std::span<char> buffer);
  // Reads stderr until the process ends, and returns its first lines.
  Awaitable<std::string> CollectErrors();
  // Returns the exit status, or 128 + signal. Call it once, after the end of the output.
  Awaitable<Result<int>> Wait();

  void Kill() { child_->Kill(); }

 private:
  ServiceChild(std::unique_ptr<env::Child> child, env::StrandPool& pool,
               const asio::any_io_executor& executor);

  std::unique_ptr<env::Child> child_;  // Owns the descriptors that the streams below borrow.
  env::StrandPool& pool_;
  asio::posix::stream_descriptor input_;
  asio::posix::stream_descriptor output_;
  asio::posix::stream_descriptor errors_;
  std::string piece_;
};

}  // namespace quorate::service
