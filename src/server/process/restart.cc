#include "server/process/restart.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <system_error>
#include <vector>

namespace quorate::server {
namespace {

// Ports and locks must be free then.
void CloseFilesAtExec() {
  std::error_code failed;
  for (std::filesystem::directory_iterator file("/proc/self/fd", failed), end;
       !failed && file != end; file.increment(failed)) {
    const int fd = std::atoi(file->path().filename().c_str());
    if (fd > STDERR_FILENO) {
      ::fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
  }
}

}  // namespace

void RestartProcess() {
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  std::string line((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  std::vector<char*> arguments;  // Each ends with a zero byte.
  for (std::size_t at = 0; at < line.size(); at += std::strlen(line.data() + at) + 1) {
    arguments.push_back(line.data() + at);
  }
  if (arguments.empty()) {
    return;
  }
  arguments.push_back(nullptr);
  CloseFilesAtExec();
  // By its name, so that the process keeps it. After an upgrade the file at this path is another one, or gone.
  std::error_code failed;
  const std::string path = std::filesystem::read_symlink("/proc/self/exe", failed).string();
  ::execv(path.c_str(), arguments.data());
  ::execv("/proc/self/exe", arguments.data());
}

}  // namespace quorate::server
