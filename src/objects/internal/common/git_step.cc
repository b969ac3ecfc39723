#include "objects/internal/common/git_step.h"

#include <csignal>
#include <utility>

#include "git/complaints.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kOutputPieceBytes = 64 << 10;
constexpr std::size_t kGitMessageBytesMax = 300;
constexpr int kKilledForFileSize = 128 + SIGXFSZ;

}  // namespace

Result<std::unique_ptr<GitStep>> GitStep::Start(env::ChildLauncher& children, const GitPlace& place,
                                                const std::stop_token& cancelled,
                                                std::vector<std::string> arguments,
                                                bool background) {
  std::string what = "git " + CommandOf(arguments);
  env::ChildOptions options = GitChild(place, std::move(arguments));
  options.background = background;
  std::unique_ptr<env::Child> child = QUORATE_TRY(children.Launch(options));
  return std::unique_ptr<GitStep>(new GitStep(std::move(what), std::move(child), cancelled));
}

Status GitStep::Finish(const Sink& sink) {
  child_->CloseStdin();
  while (true) {
    const std::string piece = QUORATE_TRY(child_->ReadStdout(kOutputPieceBytes));
    if (piece.empty()) {
      break;
    }
    QUORATE_TRY(sink(piece));
  }
  const std::string said = QUORATE_TRY(child_->ReadStderr(kGitMessageBytesMax));
  const int status = QUORATE_TRY(child_->Wait());
  if (cancelled_.stop_requested()) {
    return Error(Code::kCancelled, what_ + " was stopped");
  }
  if (status == kKilledForFileSize ||
      (status != 0 && git::Complains(said, git::Complaint::kDiskIsFull))) {
    return Error(Code::kResourceExhausted, what_ + " failed: the disk is full");
  }
  return status == 0 ? Ok() : Status(Error(Code::kInternal, what_ + " failed: " + said));
}

Status GitStep::FinishByLines(const Sink& on_line) {
  std::string line;
  return Finish([&](std::string_view bytes) -> Status {
    for (auto end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
      line += bytes.substr(0, end);
      bytes.remove_prefix(end + 1);
      QUORATE_TRY(on_line(line));
      line.clear();
    }
    line += bytes;
    return Ok();
  });
}

Result<std::string> GitStep::Run(env::ChildLauncher& children, const GitPlace& place,
                                 const std::stop_token& cancelled,
                                 std::vector<std::string> arguments, std::string_view input,
                                 bool background) {
  const auto step =
      QUORATE_TRY(Start(children, place, cancelled, std::move(arguments), background));
  const Status written = step->Write(input);  // If it does not read, its end says why.
  std::string output;
  QUORATE_TRY(step->Finish([&output](std::string_view piece) {
    output += piece;
    return Ok();
  }));
  QUORATE_TRY(written);
  return output;
}

std::string JoinLines(const std::vector<std::string>& lines) {
  std::string repacked;
  for (const std::string& line : lines) {
    repacked += line + "\n";
  }
  return repacked;
}

}  // namespace quorate::objects::internal
