#include "base/fault_point.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <map>
#include <string>
#include <thread>

#include "base/mutex.h"

namespace quorate {
namespace {

enum class Action { kCrash, kFail, kDelay, kFiles };

struct Fault {
  Action action;
  std::chrono::milliseconds delay{0};
  int passage = 0;  // 0 is every passage.
  std::string folder{};
};

// Global, because a fault point is a place in the code and not in an object.
struct Registry {
  Mutex mutex;
  std::map<std::string, Fault, std::less<>> faults;
  std::map<std::string, int, std::less<>> passages;
};

Registry& registry() {
  static Registry instance;
  return instance;
}

Result<int> ParseNumber(std::string_view text) {
  int value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value < 0) {
    return Error(Code::kInvalidArgument, fmt::format("'{}' is not a number", text));
  }
  return value;
}

Result<Fault> ParseFault(std::string_view text) {
  if (text.starts_with("files:")) {  // A path may contain '@'.
    return Fault{.action = Action::kFiles, .folder = std::string(text.substr(6))};
  }
  Fault fault{.action = Action::kCrash};
  if (const std::size_t at = text.find('@'); at != std::string_view::npos) {
    fault.passage = QUORATE_TRY(ParseNumber(text.substr(at + 1)));
    text = text.substr(0, at);
  }
  if (text == "crash") {
    return fault;
  }
  if (text == "fail") {
    fault.action = Action::kFail;
    return fault;
  }
  if (text.starts_with("delay:")) {
    fault.action = Action::kDelay;
    fault.delay = std::chrono::milliseconds(QUORATE_TRY(ParseNumber(text.substr(6))));
    return fault;
  }
  return Error(Code::kInvalidArgument,
               fmt::format("fault action '{}' is not crash, fail, delay:MS or files:FOLDER", text));
}

// Lets a test in another process control a point (docs/developing.md). Returns whether the file exists.
bool PassFaultFile(const std::string& path) {
  const int file = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file < 0) {
    return false;
  }
  if (::write(file, ".", 1) == 1) {
    while (::flock(file, LOCK_SH) != 0 && errno == EINTR) {
    }
  }
  ::close(file);
  return true;
}

}  // namespace

namespace internal {

std::atomic<bool> faults_armed = false;

Status PassFaultPoint(std::string_view name) {
  const std::string_view point = name.substr(0, name.find(':'));  // Without its subject.
  Fault fault{};
  {
    Registry& all = registry();
    const MutexLock lock(all.mutex);
    const int passage = ++all.passages[std::string(point)];
    const auto found = all.faults.find(point);
    if (found == all.faults.end()) {
      return Ok();
    }
    fault = found->second;
    if (fault.passage != 0 && fault.passage != passage) {
      return Ok();
    }
  }
  switch (fault.action) {
    case Action::kCrash:
      std::raise(SIGKILL);  // Like kill -9: no destructor, no flush.
      break;
    case Action::kFiles:
      if (!PassFaultFile(fmt::format("{}/{}", fault.folder, name))) {
        break;
      }
      [[fallthrough]];
    case Action::kFail:
      return Error(Code::kInternal, fmt::format("fault point {}", name));
    case Action::kDelay:
      std::this_thread::sleep_for(fault.delay);
      break;
  }
  return Ok();
}

}  // namespace internal

Status ArmFaultPoints(std::string_view specification) {
  std::map<std::string, Fault, std::less<>> faults;
  while (!specification.empty()) {
    const std::size_t comma = specification.find(',');
    const std::string_view part = specification.substr(0, comma);
    specification =
        comma == std::string_view::npos ? std::string_view() : specification.substr(comma + 1);
    const std::size_t equals = part.find('=');
    if (equals == std::string_view::npos || equals == 0) {
      return Error(Code::kInvalidArgument, fmt::format("fault '{}' is not NAME=ACTION", part));
    }
    faults[std::string(part.substr(0, equals))] = QUORATE_TRY(ParseFault(part.substr(equals + 1)));
  }
  Registry& all = registry();
  const MutexLock lock(all.mutex);
  all.faults = std::move(faults);
  all.passages.clear();
  internal::faults_armed = !all.faults.empty();
  return Ok();
}

int FaultPointPassages(std::string_view name) {
  Registry& all = registry();
  const MutexLock lock(all.mutex);
  const auto found = all.passages.find(name);
  return found == all.passages.end() ? 0 : found->second;
}

}  // namespace quorate
