#include "sim/cluster/log.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "cluster/disk/local_records.h"

namespace quorate::sim {

RunLog::RunLog(const std::string& path) : file_(std::fopen(path.c_str(), "we")) {
  QUORATE_CHECK(file_ != nullptr);
}

RunLog::~RunLog() {
  std::fclose(file_);
}

void RunLog::Write(std::string_view who, std::string_view what) {
  const std::chrono::duration<double> since = std::chrono::steady_clock::now() - begun_;
  const std::string line = fmt::format("{:7.3f} {:8} {}\n", since.count(), who, what);
  const std::lock_guard lock(mutex_);
  std::fputs(line.c_str(), file_);
  std::fflush(file_);
}

bool RunLog::IsChanging(const std::string& node, std::uint64_t partition) const {
  const std::lock_guard lock(mutex_);
  return changing_.contains({node, partition});
}

void RunLog::SetChanging(const std::string& node, std::uint64_t partition, bool changing) {
  const std::lock_guard lock(mutex_);
  if (changing) {
    changing_.emplace(node, partition);
  } else {
    changing_.erase({node, partition});
  }
}

std::optional<std::string> RunLog::surprise() const {
  const std::lock_guard lock(mutex_);
  return surprise_;
}

void RunLog::NoteSurprise(std::string what) {
  const std::lock_guard lock(mutex_);
  if (!surprise_) {
    surprise_ = std::move(what);
  }
}

void RunLog::ExpectDamage(const std::string& node) {
  const std::lock_guard lock(mutex_);
  damaged_.insert(node);
}

bool RunLog::IsDamaged(const std::string& node) const {
  const std::lock_guard lock(mutex_);
  return damaged_.contains(node);
}

void RunLog::ExpectReplacement(const std::string& node) {
  const std::lock_guard lock(mutex_);
  replacing_.insert(node);
}

bool RunLog::MayReplace(const std::string& node) const {
  const std::lock_guard lock(mutex_);
  return replacing_.contains(node);
}

void RunLog::Forget(const std::string& node) {
  const std::lock_guard lock(mutex_);
  std::erase_if(changing_, [&node](const auto& one) { return one.first == node; });
}

std::set<std::uint64_t> RunLog::TakeBalanced() {
  const std::lock_guard lock(mutex_);
  return std::exchange(balanced_, unmoved_);
}

void RunLog::NoteBalanced(std::uint64_t partition) {
  const std::lock_guard lock(mutex_);
  balanced_.insert(partition);
  unmoved_.insert(partition);
}

void RunLog::NoteMoved(std::uint64_t partition) {
  const std::lock_guard lock(mutex_);
  unmoved_.erase(partition);
}

void NodeLogger::Log(env::Severity severity, std::string_view event,
                     std::initializer_list<env::LogField> fields) {
  if (muted_) {
    return;
  }
  std::string line;
  if (severity >= env::Severity::kWarning) {
    line = severity == env::Severity::kError ? "ERROR " : "warning ";
  }
  line += event;
  for (const env::LogField& field : fields) {
    line += fmt::format(" {}={}", field.key, field.value);
  }
  log_.Write(node_, line);
  // The exception is the reason of ReplicaChecks::GiveUp(), which the simulation run calls.
  if (event == "replica fenced" && !log_.IsDamaged(node_) &&
      !(line.contains("objects are missing or damaged") && log_.MayReplace(node_))) {
    log_.NoteSurprise(node_ + ": " + line);
  }
  // No crash and no race may look like a lost file or like a wrong plan.
  const bool misses =
      event == "replica may be damaged" &&
      (line.ends_with(" missing") || line.contains(" instead of ") || line.contains("/info/"));
  if ((event == "removal refused" && !log_.has_two_histories()) ||
      (misses && !log_.IsDamaged(node_))) {
    log_.NoteSurprise(node_ + ": " + line);
  }
  if (event == "copying a partition") {
    log_.CountCopy();
  }
  if (event == "replica moves") {
    log_.NoteBalanced(std::strtoull(fields.begin()->value.c_str(), nullptr, 10));
  }
  if (event == "replica removed: its group has replaced it") {
    log_.NoteMoved(std::strtoull(fields.begin()->value.c_str(), nullptr, 10));
  }
  if (event == "directory copied") {
    log_.SetChanging(node_, kMetaPartition.value, false);
  }
  // A recovery gives a group other members without such an entry. The engine reports them when it starts.
  if (event == "consensus engine" && line.contains("switched to configuration") &&
      line.contains("outgoing: Configuration { voters: {} }")) {
    log_.SetChanging(node_, std::strtoull(fields.begin()->value.c_str(), nullptr, 10), false);
  }
  if (event == "configuration changed" || event == "partition copied") {
    log_.SetChanging(node_, std::strtoull(fields.begin()->value.c_str(), nullptr, 10),
                     line.contains(" outgoing="));
  }
}

}  // namespace quorate::sim
