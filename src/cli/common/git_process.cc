#include "cli/common/git_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace quorate::cli {
namespace {

constexpr std::size_t kGitPieceBytes = 64 << 10;

Error CannotRunGit(int number) {
  return {Code::kInternal, "cannot run git: " + std::generic_category().message(number)};
}

// Input and errors are files in memory, so that no pipe fills while this process reads the output.
Result<env::FileDescriptor> FileInMemory(std::string_view content) {
  env::FileDescriptor file(::memfd_create("git", MFD_CLOEXEC));
  if (!file.is_open()) {
    return CannotRunGit(errno);
  }
  for (std::size_t at = 0; at < content.size();) {
    const ssize_t written =
        ::pwrite(file.fd(), content.data() + at, content.size() - at, static_cast<off_t>(at));
    if (written < 0) {
      return CannotRunGit(errno);
    }
    at += static_cast<std::size_t>(written);
  }
  return file;
}

std::vector<std::string> EnvironmentWith(const std::vector<std::string>& changes) {
  const auto name = [](std::string_view variable) {
    return variable.substr(0, variable.find('='));
  };
  std::vector<std::string> all;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    if (!std::ranges::contains(changes, name(*variable), name)) {
      all.emplace_back(*variable);
    }
  }
  for (const std::string& change : changes) {
    if (name(change) != change) {
      all.push_back(change);
    }
  }
  return all;
}

std::vector<char*> PointersTo(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& one : strings) {
    pointers.push_back(one.data());
  }
  pointers.push_back(nullptr);
  return pointers;
}

Result<pid_t> SpawnGit(const GitCall& call, int input, int output, int errors) {
  std::vector<std::string> words = call.words;
  words.insert(words.begin(), "git");
  std::vector<std::string> environment = EnvironmentWith(call.environment);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  if (!call.shows_errors) {
    posix_spawn_file_actions_adddup2(&files, errors, STDERR_FILENO);
  }
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  pid_t pid = 0;
  const int failed = ::posix_spawnp(&pid, "git", &files, nullptr, PointersTo(words).data(),
                                    PointersTo(environment).data());
  posix_spawn_file_actions_destroy(&files);
  if (failed != 0) {
    return CannotRunGit(failed);
  }
  return pid;
}

// The first lines up to Git's last word, on one line.
std::string ReasonInErrors(std::string_view errors) {
  constexpr std::size_t kReasonBytesMax = 500;
  std::string reason;
  for (const std::string_view line : Pieces(errors)) {
    if (!line.starts_with("warning: ") && !line.starts_with("hint: ") &&
        reason.size() < kReasonBytesMax) {
      reason += reason.empty() ? "" : "; ";
      reason += line.substr(0, std::min(line.find('\r'), kReasonBytesMax));
    }
    if (line.starts_with("fatal: ")) {
      break;
    }
  }
  return reason;
}

}  // namespace

Result<std::unique_ptr<GitProcess>> GitProcess::Start(const GitCall& call, GitProcess* before) {
  std::unique_ptr<GitProcess> process(new GitProcess());
  const env::FileDescriptor input =
      before != nullptr ? std::move(before->output_) : QUORATE_TRY(FileInMemory(call.input));
  process->errors_ = QUORATE_TRY(FileInMemory(""));
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return CannotRunGit(errno);
  }
  process->output_ = env::FileDescriptor(ends[0]);
  const env::FileDescriptor output(ends[1]);
  process->pid_ = QUORATE_TRY(SpawnGit(call, input.fd(), output.fd(), process->errors_.fd()));
  return process;
}

GitProcess::~GitProcess() {
  if (pid_ != 0) {
    output_.Close();
    ::kill(pid_, SIGTERM);
    Reap();
  }
}

int GitProcess::Reap() {
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  pid_ = 0;
  return status;
}

Result<std::string> GitProcess::Read() {
  std::array<char, kGitPieceBytes> piece;
  while (output_.is_open()) {
    const ssize_t size = ::read(output_.fd(), piece.data(), piece.size());
    if (size > 0) {
      return std::string(piece.data(), static_cast<std::size_t>(size));
    }
    if (size == 0) {
      output_.Close();
    } else if (errno != EINTR) {
      return CannotRunGit(errno);
    }
  }
  return std::string();
}

Result<std::string> GitProcess::Finish() {
  std::string output;
  while (output_.is_open()) {
    output += QUORATE_TRY(Read());
  }
  const int status = Reap();
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
    return output;
  }
  const std::string reason = ReasonInErrors(errors());
  return Error(Code::kInternal, reason.empty() ? "git failed without a message" : "git: " + reason);
}

std::string GitProcess::errors() const {
  constexpr off_t kErrorBytesMax = 16 << 20;
  const off_t size = std::clamp<off_t>(::lseek(errors_.fd(), 0, SEEK_END), 0, kErrorBytesMax);
  std::string text(static_cast<std::size_t>(size), '\0');
  text.resize(static_cast<std::size_t>(
      std::max<ssize_t>(0, ::pread(errors_.fd(), text.data(), text.size(), 0))));
  return text;
}

Result<std::string> RunGit(const GitCall& call) {
  return QUORATE_TRY(GitProcess::Start(call))->Finish();
}

std::vector<std::string_view> Pieces(std::string_view text, char separator) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    const std::string_view piece = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(piece.size() + 1, text.size()));
    if (!piece.empty()) {
      pieces.push_back(piece);
    }
  }
  return pieces;
}

}  // namespace quorate::cli
