// GitStep: a git process that gets all its input, gives all its output, and must succeed.
//
// One thread at a time. Destroying it kills the process.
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

  // `cancelled` kills it.
  static Result<std::unique_ptr<GitStep>> Start(env::ChildLauncher& children, const GitPlace& place,
                                                const std::stop_token& cancelled,
                                                std::vector<std::string> arguments,
                                                bool background = false);

  Status Write(std::string_view bytes) { return child_->Write(bytes); }
  // Ends its input and passes its output to `sink`. An error has the first lines of what it said.
  Status Finish(const Sink& sink);

  // Start(), Write(), Finish(): returns the output.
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

// As the input of a step.
std::string JoinLines(const std::vector<std::string>& lines);

}  // namespace quorate::objects::internal
