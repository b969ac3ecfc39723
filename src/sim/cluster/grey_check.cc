#include "sim/cluster/grey_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/cluster_admin.h"

namespace quorate::sim {
namespace {

// A request on a sound cluster takes milliseconds, but its client may pause, and its group may have to wake.
constexpr std::chrono::milliseconds kUnhinderedMax(500);

// A node counts as flapping from its third loss on. Until then it may wake a group, lead it and be lost again.
constexpr std::chrono::milliseconds kFailoverMax(3000);

// Clients race with each other, and some push what must be refused.
bool IsServed(const Status& answer) {
  return answer || answer.error().code() == Code::kConflict ||
         answer.error().code() == Code::kInvalidArgument ||
         answer.error().code() == Code::kAlreadyExists;
}

// What `cluster health` reports of a node.
bool ShowsCondition(const cluster::NodeDescription& node) {
  return !node.alive || !node.joins || node.spare_bytes == 0U || !node.problems.empty() ||
         (node.unreachable && !node.unreachable->empty());
}

}  // namespace

bool GreyCheck::IsBad(NodeId node) const {
  return std::ranges::count(fault_.bad, node) > 0;
}

GreyCheck::Complaint GreyCheck::OnAnswer(NodeLife& through, Time begun,
                                         const Status& answer) const {
  using Seconds = std::chrono::duration<double>;
  const Time now = std::chrono::steady_clock::now();
  const Time settled = begun_ + kGreyGrace;
  const bool bad = IsBad(through.node().id());
  const bool may_fail = fault_.kind != GreyFault::Kind::kSlow &&
                        (begun < settled || (bad && fault_.kind != GreyFault::Kind::kRelayed));
  const auto allowed = fault_.kind == GreyFault::Kind::kFlapping ? kFailoverMax : kUnhinderedMax;
  // An early request may still need one round trip to learn that the bad node has handed over.
  const Time due = std::max(begun + allowed, begun < settled ? settled + kSlownessMax : begun);
  // It may also have been forwarded to the bad node, and then waits like a client of that node.
  const bool is_late = !bad && !(forwards_ && begun < settled) && now > due;
  if ((IsServed(answer) || may_fail) && !is_late) {
    return std::nullopt;
  }
  return fmt::format("it began {:.1f} s into the fault, and took {:.1f} s: {}",
                     Seconds(begun - begun_).count(), Seconds(now - begun).count(),
                     answer ? "too long" : answer.error().ToString());
}

GreyCheck::Complaint GreyCheck::CheckReadiness(NodeLife& life) const {
  const Status ready = life.node().membership().CheckContact();
  const bool bad = IsBad(life.node().id());
  if (bad && fault_.kind == GreyFault::Kind::kUnserved) {
    return ready ? Complaint(life.name() + " cannot serve, and is ready") : std::nullopt;
  }
  if (ready || (bad && fault_.kind != GreyFault::Kind::kSlow)) {
    return std::nullopt;
  }
  return fmt::format("{} is unready: {}", life.name(), ready.error().message());
}

GreyCheck::Complaint GreyCheck::CheckStatus(NodeLife& life) const {
  const Result<cluster::ClusterDescription> status = life.node().admin().DescribeCluster();
  if (!status) {
    return fmt::format("{} has no status: {}", life.name(), status.error().ToString());
  }
  const auto names_volume = [this](const cluster::Condition& problem) {
    return problem.text.contains(fault_.volume);
  };
  const auto names_fault = [&](const cluster::NodeDescription& node) {
    return IsBad(node.id) && ShowsCondition(node) &&
           (fault_.volume.empty() || std::ranges::any_of(node.problems, names_volume));
  };
  if (fault_.kind == GreyFault::Kind::kSlow || fault_.kind == GreyFault::Kind::kFlapping ||
      std::ranges::any_of(status->nodes, names_fault)) {
    return std::nullopt;
  }
  return fmt::format("the status of {} does not name the fault", life.name());
}

}  // namespace quorate::sim
