// GitStep runs one `git` process: it writes all the input, reads all the output, and fails unless the process succeeds.
//
// One thread at a time may use a GitStep. Destroying it kills the process.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "objects/internal/common/git_child.h"

namespace quorate::objects::internal {

class GitStep {
 public:
  using Sink = std::function<Status(std::string_view)>;

  // Starts the process. A stop request on `cancelled` kills it.
  static Result<std::unique_ptr<GitStep>> Start(env::ChildLauncher& children, const GitPlace& place,
                                                const std::stop_token& cancelled,
                                                std::vector<std::string> arguments,
                                                bool background = false);

  Status Write(std::string_view bytes) { return child_->Write(bytes); }
  // Closes the input of the process, and passes its output to `sink`. An error contains the first lines of its stderr.
  Status Finish(const Sink& sink);
  // Works like Finish(), but passes each complete line to `on_line`, without its end.
  Status FinishByLines(const Sink& on_line);

  // Calls Start(), Write() and Finish(), and returns the output.
  static Result<std::string> Run(env::ChildLauncher& children, const GitPlace& place,
                                 const std::stop_token& cancelled,
                                 std::vector<std::string> arguments, std::string_view input,
                                 bool background = false);

 private:
  GitStep(std::string what, std::unique_ptr<env::Child> child, const std::stop_token& cancelled)
      : what_(std::move(what)),
        child_(std::move(child)),
        cancelled_(cancelled),
        kill_(cancelled, [raw = child_.get()] { raw->Kill(); }) {}

  const std::string what_;  // The git command.
  const std::unique_ptr<env::Child> child_;
  const std::stop_token cancelled_;
  const std::stop_callback<std::function<void()>> kill_;
};

// Returns `lines` as one text, for the input of a GitStep.
std::string JoinLines(const std::vector<std::string>& lines);

}  // namespace quorate::objects::internal
