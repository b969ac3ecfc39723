#include "cluster/meta/cluster_version.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>
#include <string_view>

#include "cluster/meta/node_table.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::string_view kKey = "cluster/version";
constexpr std::chrono::seconds kAnswerTimeout(2);

constexpr std::string_view kRunsEarlierRelease = "runs an earlier release: upgrade it";
constexpr std::string_view kDoesNotAnswer = "does not answer: start it, or remove it if it is lost";

std::string KeyOf(NodeId node) {
  return fmt::format("{}/{}", kKey, node.value);
}

// The value of a node's key. A stored value may end after any number.
struct Announcement {
  std::uint32_t version = 1;
  std::int64_t since = 0;  // Microseconds since 1970. Only nodes of version 6 read it.
  // The term of the meta partition at the last start of a node without others.
  Term term{};
  std::int64_t stamp = 0;  // RunningTime::Stamp() in microseconds.

  static Announcement Parse(const std::optional<std::string>& value) {
    Announcement read;
    std::istringstream(value.value_or("1")) >> read.version >> read.since >> read.term.value >>
        read.stamp;
    return read;
  }

  std::string ToString() const {
    return fmt::format("{} {} {} {}", version, since, term.value, stamp);
  }
};

std::uint32_t NumberIn(const std::optional<std::string>& value) {
  return Announcement::Parse(value).version;
}

// `meta` is a snapshot or a transaction. A record that cannot be read counts as that of a member.
template <class Meta>
Result<std::vector<NodeId>> ListMembers(Meta& meta) {
  std::vector<NodeId> nodes;
  QUORATE_TRY(meta.ForEachKey(kNodeKeys, [&nodes](std::string_view key, std::string_view value) {
    const std::optional<NodeId> id = ParseNodeKey(key);
    const Result<NodeRecord> record = NodeRecord::Decode(value);
    if (id && (!record || record->state != NodeRecord::State::kRemoved)) {
      nodes.push_back(*id);
    }
    return true;
  }));
  return nodes;
}

Status CheckNoneBehind(const std::vector<NodeBehind>& behind, std::uint32_t version) {
  std::vector<std::string> reasons;
  reasons.reserve(behind.size());
  for (const NodeBehind& one : behind) {
    reasons.push_back(fmt::format("node {} {}", one.node.value, one.reason));
  }
  if (reasons.empty()) {
    return Ok();
  }
  return Error(Code::kUnavailable, fmt::format("the cluster version cannot rise to {}; {}", version,
                                               fmt::join(reasons, "; ")));
}

}  // namespace

Result<std::uint32_t> ReadClusterVersion(const txn::Snapshot& meta) {
  return NumberIn(QUORATE_TRY(meta.FindKey(kKey)));
}

void ClusterVersion::OnKey(const std::string& key, const std::optional<std::string>& value) {
  if (key == kKey && NumberIn(value) > stored_) {
    stored_ = NumberIn(value);
    on_upgrade_(in_use());
  }
}

Status ClusterVersion::Load(NodeId self, txn::TransactionManager& meta, RunningTime& running_time,
                            peer::Links* links) {
  self_ = self;
  meta_ = &meta;
  running_time_ = &running_time;
  links_ = links;
  const txn::Snapshot snapshot = QUORATE_TRY(meta.LocalSnapshot());
  OnKey(std::string(kKey), QUORATE_TRY(snapshot.FindKey(kKey)));
  if (in_use() > own_) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the cluster uses version {}, and this release knows versions up to "
                             "{}: install a newer one",
                             in_use(), own_));
  }
  return Ok();
}

// A node that goes back overwrites its announcement, so the time begins again with the next upgrade.
Status ClusterVersion::Announce() {
  const txn::Snapshot snapshot = QUORATE_TRY(meta_->LocalSnapshot());
  const std::optional<std::string> before = QUORATE_TRY(snapshot.FindKey(KeyOf(self_)));
  if (NumberIn(before) == own_) {
    return Ok();
  }
  const Announcement now{.version = own_,
                         .since = clock_.Now().count(),
                         .stamp = QUORATE_TRY(running_time_->Stamp()).count()};
  return Store(before, now.ToString());
}

// The previous release may announce nothing while it is alone. But every start of a sole voter begins the next term, so a
// gap in the terms shows that another release may have run in between.
Status ClusterVersion::AnnounceAlone() {
  const std::vector<NodeId> members = QUORATE_TRY(ListLocalMembers());
  if (!members.empty() && members != std::vector{self_}) {
    return Ok();
  }
  const txn::Snapshot snapshot = QUORATE_TRY(meta_->LocalSnapshot());
  const std::optional<std::string> stored = QUORATE_TRY(snapshot.FindKey(KeyOf(self_)));
  const Announcement before = Announcement::Parse(stored);
  const Term term = snapshot.position().term;
  const bool holds = before.version == own_;
  if (holds && before.term == term) {
    return Ok();
  }
  Announcement now = before;
  if (!holds || before.term.Next() != term) {
    now = {.version = own_,
           .since = clock_.Now().count(),
           .stamp = QUORATE_TRY(running_time_->Stamp()).count()};
  }
  now.term = term;
  return Store(stored, now.ToString());
}

Status ClusterVersion::Store(const std::optional<std::string>& before,
                             const std::string& announcement) {
  return txn::StatusOf(
      txn::RunTransaction(*meta_, {.is_tentative = true}, [&](txn::Transaction& transaction) {
        return transaction.StageKey(KeyOf(self_), before, announcement);
      }));
}

Status ClusterVersion::RaiseToOldest() {
  return is_below_oldest() ? Raise(kOldestVersion) : Ok();
}

Status ClusterVersion::Require(std::uint32_t version) {
  QUORATE_TRY(Adopt(version));
  return stored_ >= version
             ? Ok()
             : Error(Code::kUnavailable, "this node has not applied the new cluster version");
}

Status ClusterVersion::Adopt(std::uint32_t version) {
  if (stored_ >= version) {
    return Ok();
  }
  // Without a majority the attempt would fail before it can name a node.
  const std::vector<NodeBehind> behind = QUORATE_TRY(FindNodesBehind(version));
  QUORATE_TRY(CheckNoneBehind(behind, version));
  return Raise(version);
}

// Reads all nodes: one that joins meanwhile is a conflict.
Status ClusterVersion::Raise(std::uint32_t version) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const std::optional<std::string> before = QUORATE_TRY(transaction.FindKey(kKey));
    if (NumberIn(before) >= version) {
      return transaction.Abort();
    }
    if (version > kOldestVersion) {
      const std::vector<NodeId> nodes = QUORATE_TRY(ListMembers(transaction));
      QUORATE_TRY(CheckNoneBehind(Ask(nodes, version), version));
    }
    return transaction.StageKey(std::string(kKey), before, std::to_string(version));
  };
  const txn::RunOptions options{.isolation = txn::Isolation::kSerializable};
  if (QUORATE_TRY(txn::RunTransaction(*meta_, options, stage)).lsn != Lsn{}) {
    logger_.Info("cluster version raised", {{"version", std::uint64_t{version}}});
  }
  return Ok();
}

Result<std::vector<NodeId>> ClusterVersion::ListLocalMembers() const {
  const txn::Snapshot snapshot = QUORATE_TRY(meta_->LocalSnapshot());
  return ListMembers(snapshot);
}

Result<std::optional<std::chrono::microseconds>> ClusterVersion::FindTimeSinceUpgrade() const {
  const txn::Snapshot snapshot = QUORATE_TRY(meta_->LocalSnapshot());
  std::vector<NodeId> nodes = QUORATE_TRY(ListMembers(snapshot));
  nodes.push_back(self_);  // A node that was always alone has no record.
  std::chrono::microseconds last(0);
  for (const NodeId node : nodes) {
    const Announcement known = Announcement::Parse(QUORATE_TRY(snapshot.FindKey(KeyOf(node))));
    if (known.version < own_) {
      return std::optional<std::chrono::microseconds>();
    }
    last = std::max(last, std::chrono::microseconds(known.stamp));
  }
  return std::optional(QUORATE_TRY(running_time_->Passed()) - last);
}

Result<std::vector<NodeBehind>> ClusterVersion::FindNodesBehind(std::uint32_t version) const {
  return Ask(QUORATE_TRY(ListLocalMembers()), version);
}

std::vector<NodeBehind> ClusterVersion::Ask(std::vector<NodeId> nodes,
                                            std::uint32_t version) const {
  std::erase(nodes, self_);
  internal::Answers answers;
  if (links_ != nullptr) {
    answers = internal::CallAll(*links_, nodes, internal::kVersion, "", kAnswerTimeout);
  }
  std::vector<NodeBehind> behind;
  std::ranges::sort(nodes);
  for (const NodeId node : nodes) {
    const Result<std::string> answer =
        links_ != nullptr ? answers.at(node).get() : Error(Code::kUnavailable, "no peer address");
    if (!answer || NumberIn(*answer) < version) {
      behind.push_back(
          {.node = node, .reason = std::string(answer ? kRunsEarlierRelease : kDoesNotAnswer)});
    }
  }
  return behind;
}

}  // namespace quorate::cluster
