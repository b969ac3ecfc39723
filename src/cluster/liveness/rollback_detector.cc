#include "cluster/liveness/rollback_detector.h"

#include <algorithm>
#include <utility>

#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/rpc/calls.h"

namespace quorate::cluster {
namespace {

constexpr std::string_view kForgottenAnswer = "forgotten";

}  // namespace

Status RollbackDetector::Begin(bool lost_writes) {
  begun_at_ =
      lost_writes ? 0 : std::min(writes_.newest(), records_.begun_at().value_or(writes_.newest()));
  {
    const MutexLock lock(mutex_);
    heard_ = saved_ = records_.heard();
  }
  return records_.SaveBegin(begun_at_);
}

// Reports nothing durable before NoteAccepted(): after a crash in between, the next process would begin
// before what the others have heard.
std::optional<std::string> RollbackDetector::NextReport(NodeId node) {
  const MutexLock lock(mutex_);
  Listener& listener = listeners_[node];
  const std::uint64_t synced = durable();
  if (listener.asked || listener.is_weighing || (listener.accepted && synced <= listener.told) ||
      (listener.weighed_with && listener.weighed_with == ListAccepting().size())) {
    return std::nullopt;
  }
  listener.asked = true;
  listener.telling = synced;
  return EncodeFields(
      internal::WrittenRequest{.run = run_, .begun_at = begun_at_, .synced = synced});
}

RollbackDetector::Verdict RollbackDetector::Answered(NodeId node,
                                                     const Result<std::string>& answer) {
  const MutexLock lock(mutex_);
  Listener& listener = listeners_[node];
  listener.asked = false;
  if (!answer) {
    return Verdict::kNothingNew;  // The next report repeats it.
  }
  if (*answer == kForgottenAnswer) {
    listener.accepted = false;
    listener.is_weighing = true;
    if (!listener.disputed) {
      undisputed_.insert(node);
    }
    return forgotten_ ? Verdict::kNothingNew : Verdict::kForgotten;
  }
  listener.disputed = false;
  listener.weighed_with.reset();
  listener.told = listener.telling;
  return std::exchange(listener.accepted, true) ? Verdict::kNothingNew : Verdict::kAccepted;
}

std::vector<NodeId> RollbackDetector::ListAccepting() const {
  std::vector<NodeId> nodes;
  for (const auto& [node, listener] : listeners_) {
    if (listener.accepted) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

std::vector<NodeId> RollbackDetector::Dispute(NodeId node) {
  const MutexLock lock(mutex_);
  undisputed_.erase(node);
  listeners_[node].disputed = true;
  return ListAccepting();
}

void RollbackDetector::Weighed(NodeId node, std::optional<std::size_t> accepting) {
  const MutexLock lock(mutex_);
  listeners_[node].is_weighing = false;
  listeners_[node].weighed_with = accepting;
}

void RollbackDetector::Reconnected(NodeId node) {
  const MutexLock lock(mutex_);
  listeners_[node].told = 0;
  listeners_[node].weighed_with.reset();
}

bool RollbackDetector::IsAcceptedBy(NodeId node) const {
  const MutexLock lock(mutex_);
  const auto listener = listeners_.find(node);
  return !forgotten_ && undisputed_.empty() && listener != listeners_.end() &&
         listener->second.accepted;
}

void RollbackDetector::NoteAccepted() {
  const MutexLock begin(begin_mutex_);
  if (!forgotten_ && records_.SaveBegin(std::nullopt)) {
    noted_ = true;
  }
}

Status RollbackDetector::NoteRejoins(std::vector<std::string> addresses) {
  // The node may have become this one just now, and not have removed the former one yet.
  std::vector<NodeId> before = records_.rejoining().value_or(Rejoining()).before;
  const NodeId node = records_.identity()->node;
  if (!std::ranges::contains(before, node)) {
    before.push_back(node);
  }
  return records_.SaveRejoining(
      {.before = std::move(before), .incarnation = run_, .addresses = std::move(addresses)});
}

Status RollbackDetector::StartOver(std::vector<std::string> addresses) {
  const MutexLock begin(begin_mutex_);
  QUORATE_TRY(
      records_.SaveBegin(begun_at_));  // A node that knew less may have accepted this process.
  if (addresses.empty()) {
    return Error(Code::kUnavailable, "no other node is known");
  }
  return NoteRejoins(std::move(addresses));
}

Result<std::string> RollbackDetector::Answer(NodeId from, const std::string& report) {
  const auto call = DecodeFields<internal::WrittenRequest>(report);
  if (!call) {
    return Error(Code::kInvalidArgument, "a report of writes cannot be read");
  }
  const MutexLock lock(mutex_);
  HeardOfNode& known = heard_[from];
  if (known.run != call->run && known.synced > call->begun_at &&
      !QUORATE_INJECTED(injected_bugs, accept_old_disks)) {
    logger_.Warn("node refused: it was started from an old copy of its data directory",
                 {{"node", from.value}});
    runs_.erase(from);
    return std::string(kForgottenAnswer);
  }
  // The report of a process that has ended may arrive after that of its successor, whose messages these are then.
  if (Run& newest = runs_[from]; call->begun_at >= newest.begun_at) {
    newest = {.id = call->run, .begun_at = call->begun_at};
  }
  if (call->synced > known.synced) {
    known = {.run = call->run, .synced = call->synced};
  }
  return std::string();
}

void RollbackDetector::Heard(NodeId from, std::uint64_t synced) {
  const MutexLock lock(mutex_);
  const auto run = runs_.find(from);
  if (run == runs_.end()) {
    return;  // It has not said where it began.
  }
  HeardOfNode& known = heard_[from];
  if (synced > known.synced) {
    known = {.run = run->second.id, .synced = synced};
  }
}

void RollbackDetector::SaveWith(kv::WriteBatch& batch) {
  const MutexLock lock(mutex_);
  if (saved_ != heard_) {
    LocalRecords::PutHeard(heard_, batch);
    saved_ = heard_;
  }
}

void RollbackDetector::Save() {
  LocalRecords::Heard heard;
  {
    const MutexLock lock(mutex_);
    if (saved_ == heard_) {
      return;
    }
    heard = heard_;
  }
  static_cast<void>(records_.SaveHeard(heard));  // A store that fails ends the process.
  const MutexLock lock(mutex_);
  saved_ = std::move(heard);  // It may have replaced what SaveWith() wrote meanwhile.
}

}  // namespace quorate::cluster
