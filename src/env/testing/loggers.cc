#include "env/testing/loggers.h"

#include <algorithm>

namespace quorate::env {
namespace {

std::string_view Name(Severity severity) {
  switch (severity) {
    case Severity::kDebug:
      return "debug";
    case Severity::kInfo:
      return "info";
    case Severity::kWarning:
      return "warning";
    case Severity::kError:
      return "error";
  }
  return "unknown";
}

}  // namespace

void RecordingLogger::Log(Severity severity, std::string_view event,
                          std::initializer_list<LogField> fields) {
  std::string line(Name(severity));
  line += ' ';
  line += event;
  for (const LogField& field : fields) {
    line += ' ';
    line += field.key;
    line += '=';
    line += field.value;
  }
  const std::lock_guard lock(mutex_);
  lines_.push_back(std::move(line));
}

std::vector<std::string> RecordingLogger::lines() const {
  const std::lock_guard lock(mutex_);
  return lines_;
}

int RecordingLogger::Count(std::string_view text) const {
  const std::lock_guard lock(mutex_);
  return static_cast<int>(std::count_if(
      lines_.begin(), lines_.end(), [&](const std::string& line) { return line.contains(text); }));
}

}  // namespace quorate::env
