#include "cli/credentials.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string_view>
#include <utility>
#include <vector>

extern char** environ;

namespace quorate::cli {
namespace {

// A file descriptor that is closed in the end.
class Fd {
 public:
  explicit Fd(int fd = -1) : fd_(fd) {}
  ~Fd() { Close(); }
  Fd(const Fd&) = delete;
  Fd& operator=(const Fd&) = delete;

  int get() const { return fd_; }
  void Reset(int fd) {
    Close();
    fd_ = fd;
  }
  void Close() {
    if (fd_ >= 0) {
      ::close(std::exchange(fd_, -1));
    }
  }

 private:
  int fd_;
};

struct Pipe {
  Fd read;
  Fd write;

  bool Open() {
    std::array<int, 2> ends{};
    if (::pipe(ends.data()) != 0) {
      return false;
    }
    read.Reset(ends[0]);
    write.Reset(ends[1]);
    return true;
  }
};

std::string ReadAll(int fd) {
  std::string text;
  std::array<char, 4096> piece{};
  for (;;) {
    const ssize_t size = ::read(fd, piece.data(), piece.size());
    if (size > 0) {
      text.append(piece.data(), static_cast<std::size_t>(size));
    } else if (size == 0 || errno != EINTR) {
      return text;
    }
  }
}

// Runs `git WORDS` in this process's group, so that it can ask on the terminal. The input, `description`,
// is short, so that a pipe takes it whole.
std::optional<std::string> RunGit(std::vector<std::string> words, std::string_view description,
                                  bool may_prompt) {
  Pipe input;
  Pipe output;
  if (!input.Open() || !output.Open()) {
    return std::nullopt;
  }
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input.read.get(), STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, output.write.get(), STDOUT_FILENO);
  posix_spawn_file_actions_addclose(&files, input.write.get());
  posix_spawn_file_actions_addclose(&files, output.read.get());
  std::vector<char*> environment;
  std::array<std::string, 2> silence = {"GIT_TERMINAL_PROMPT=0", "GIT_ASKPASS="};
  if (!may_prompt) {
    environment = {silence[0].data(), silence[1].data()};  // The first of a name counts.
    posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  }
  for (char** variable = environ; *variable != nullptr; ++variable) {
    environment.push_back(*variable);
  }
  environment.push_back(nullptr);
  words.insert(words.begin(), "git");
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) {
    argv.push_back(word.data());
  }
  argv.push_back(nullptr);
  pid_t child = 0;
  const int failed =
      ::posix_spawnp(&child, "git", &files, nullptr, argv.data(), environment.data());
  posix_spawn_file_actions_destroy(&files);
  if (failed != 0) {
    return std::nullopt;
  }
  input.read.Close();
  output.write.Close();
  const bool sent =
      description.empty() || ::write(input.write.get(), description.data(), description.size()) ==
                                 static_cast<ssize_t>(description.size());
  input.write.Close();
  std::string answer = ReadAll(output.read.get());
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return sent && WIFEXITED(status) && WEXITSTATUS(status) == 0 ? std::optional(std::move(answer))
                                                               : std::nullopt;
}

std::string Describe(const Credential& credential) {
  std::string text = fmt::format("protocol={}\nhost={}\n", credential.protocol, credential.host);
  if (!credential.password.empty()) {
    text += fmt::format("username={}\npassword={}\n", credential.username, credential.password);
  }
  return text + "\n";
}

}  // namespace

std::optional<Credential> AskGit(const Credential& wanted, bool may_prompt) {
  const std::optional<std::string> answer =
      RunGit({"credential", "fill"}, Describe(wanted), may_prompt);
  if (!answer) {
    return std::nullopt;
  }
  Credential found = wanted;
  for (std::string_view rest = *answer; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (line.starts_with("username=")) {
      found.username = line.substr(line.find('=') + 1);
    } else if (line.starts_with("password=")) {
      found.password = line.substr(line.find('=') + 1);
    }
  }
  return found.password.empty() ? std::nullopt : std::optional(std::move(found));
}

void TellGit(const Credential& credential, bool works) {
  static_cast<void>(RunGit({"credential", works ? "approve" : "reject"}, Describe(credential),
                           /*may_prompt=*/false));
}

std::string AuthorityOfGit(const std::string& url) {
  const std::string line =
      RunGit({"config", "--type=path", "--get-urlmatch", "http.sslCAInfo", url}, "",
             /*may_prompt=*/false)
          .value_or("");
  return line.substr(0, line.find('\n'));
}

}  // namespace quorate::cli
