// PlanRecovery(): which replica of each group continues, and which data is set aside. Pure.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "cluster/common/unsafe_options.h"
#include "cluster/recovery/recovery.h"

namespace quorate::cluster {
namespace {

Error NoPlan(std::string why) {
  return Error(Code::kInvalidArgument, std::move(why));
}

Status CheckFit(const std::vector<NodeSummary>& survivors,
                const std::vector<HistoryChoice>& choices) {
  if (survivors.empty()) {
    return NoPlan("no survivor is given");
  }
  std::set<NodeId> seen;
  for (const NodeSummary& survivor : survivors) {
    if (survivor.cluster != survivors.front().cluster) {
      return NoPlan(fmt::format("nodes {} and {} belong to different clusters",
                                survivors.front().node.value, survivor.node.value));
    }
    if (!seen.insert(survivor.node).second) {
      return NoPlan(fmt::format("node {} is given twice", survivor.node.value));
    }
  }
  for (const HistoryChoice& choice : choices) {
    if (!seen.contains(choice.node)) {
      return NoPlan(fmt::format("the history of node {} is chosen, but it is no survivor",
                                choice.node.value));
    }
  }
  return Ok();
}

// A survivor, with its catalog by partition.
struct PlannedNode {
  const NodeSummary* summary;
  std::map<PartitionId, const ListedRepository*> listed{};

  std::string NameOf(PartitionId partition) const {
    const auto found = listed.find(partition);
    return found == listed.end() ? std::string() : found->second->name;
  }
  bool Lists(const ListedRepository& repository) const {
    const auto found = listed.find(repository.partition);
    return found != listed.end() && found->second->identity == repository.identity;
  }
};

struct Candidate {
  const PlannedNode* home;
  NodeId node;
  ReplicaSummary replica;
  bool read_replica = false;

  std::pair<Term, Lsn> length() const { return {replica.last.term, replica.last.lsn}; }
  bool is_intact() const { return !replica.fenced && !replica.serves_damaged; }
  // Higher is better.
  auto rank() const {
    return std::tuple(length(), !replica.set_aside, is_intact(), !replica.suspected, !read_replica,
                      replica.applied);
  }
};
// In the order of nodes.
using Candidates = std::vector<const Candidate*>;

template <class Predicate>
Candidates Select(const Candidates& candidates, const Predicate& wanted) {
  Candidates selected;
  std::ranges::copy_if(candidates, std::back_inserter(selected),
                       [&wanted](const Candidate* one) { return wanted(*one); });
  return selected;
}

// One history never gives a partition to two repositories.
bool ReuseAPartition(const PlannedNode& one, const PlannedNode& other) {
  return std::ranges::any_of(one.listed, [&other](const auto& listed) {
    return other.listed.contains(listed.first) && !other.Lists(*listed.second);
  });
}

Containment HasCommitsOf(const Candidate& holder, const Candidate& other) {
  return Contains(holder.replica.history, other.replica.history, other.replica.history.committed);
}

// A replica learns of a commit after the client, so any transaction in its log may have been acknowledged. A later term
// disproves that only if no voter has returned from a snapshot, which the summaries need not show.
bool MustSetAside(const Candidate& other, const Candidate& chosen) {
  const ReplicaSummary& replica = other.replica;
  const Containment has = Contains(chosen.replica.history, replica.history, replica.last.lsn);
  // SetAsideReplicas compares a former replica of a repository with its group, but only what that has applied.
  const bool is_compared_later =
      replica.partition != kMetaPartition &&
      replica.history.NewestUpTo(replica.last.lsn).lsn <= replica.applied;
  return has == Containment::kNo || HasCommitsOf(chosen, other) == Containment::kNo ||
         (has == Containment::kUnknown && !is_compared_later);
}

// Returns whether `holder` may continue in place of `other` without a choice. A leader of a later term may have dropped entries that were not
// committed. Any other entry that `holder` lacks may have been acknowledged.
bool Covers(const Candidate& holder, const Candidate& other) {
  const Containment has =
      holder.replica.last.term > other.replica.last.term
          ? HasCommitsOf(holder, other)
          : Contains(holder.replica.history, other.replica.history, other.replica.last.lsn);
  if (has == Containment::kUnknown && holder.replica.partition == kMetaPartition) {
    return !ReuseAPartition(*holder.home, *other.home);
  }
  return has != Containment::kNo;
}

// The replicas with which the histories end. Raft leaves one: the longest log.
Candidates FindEnds(Candidates candidates) {
  std::ranges::stable_sort(candidates, std::greater(), &Candidate::length);
  Candidates ends;
  for (const Candidate* one : candidates) {
    if (std::ranges::none_of(ends, [one](const Candidate* end) { return Covers(*end, *one); })) {
      // A longer log may have only elections where this one has transactions.
      std::erase_if(ends, [one](const Candidate* end) { return Covers(*one, *end); });
      ends.push_back(one);
    }
  }
  return ends;
}

// The replicas of each history. Those that end before the histories part belong to none.
std::vector<Candidates> Split(const Candidates& candidates) {
  const Candidates ends = FindEnds(candidates);
  std::vector<Candidates> histories;
  histories.reserve(ends.size());
  for (const Candidate* end : ends) {
    histories.push_back(Select(candidates, [&](const Candidate& one) {
      const auto covers = [&one](const Candidate* holder) { return Covers(*holder, one); };
      const bool is_end = std::ranges::count(ends, &one) > 0;
      return is_end ? &one == end : covers(end) && std::ranges::count_if(ends, covers) == 1;
    }));
  }
  std::ranges::sort(histories, {}, [](const Candidates& one) { return one.front()->node; });
  return histories;
}

// An unfenced replica with the most changes, and the longest log. Of equal ones an intact and unsuspected one, then
// that of a full node, then that which has applied most, and then that on the first node.
const Candidate& FindBest(const Candidates& history) {
  const Candidates unfenced = Select(history, [](const auto& one) { return !one.replica.fenced; });
  const Candidates& pool = unfenced.empty() ? history : unfenced;
  const Candidate& end = *FindEnds(pool).front();
  const Candidates whole = Select(pool, [&end](const auto& one) { return Covers(one, end); });
  return **std::ranges::max_element(whole, {}, &Candidate::rank);
}

const Candidate& FindLongest(const Candidates& usable) {
  return **std::ranges::max_element(usable, {}, &Candidate::length);
}

Candidates SelectVoters(const Candidates& usable, const std::vector<ReplicaId>& members) {
  return Select(usable, [&members](const Candidate& one) {
    return !one.replica.set_aside && std::ranges::count(members, one.replica.replica) > 0;
  });
}

// Returns whether damaged replicas that serve should count like intact ones. Without an intact replica, each may have what the
// others lack. And in a group that keeps its majority, an intact voter catches up and replaces them without any loss.
bool KeepsDamagedReplicas(const Candidates& usable) {
  if (std::ranges::none_of(usable, &Candidate::is_intact)) {
    return true;
  }
  const std::vector<ReplicaId>& members = FindLongest(usable).replica.voters;
  const Candidates serving = Select(SelectVoters(usable, members), [](const Candidate& one) {
    return !one.replica.fenced || one.replica.serves_damaged;
  });
  return serving.size() > members.size() / 2 && std::ranges::any_of(serving, &Candidate::is_intact);
}

// Raft rules that out, unless voters have returned from old copies of their disks.
bool MayElectWithout(const Candidate& chosen, const Candidates& voters, std::size_t majority) {
  return std::ranges::any_of(voters, [&](const Candidate* rival) {
    const auto votes = [rival](const Candidate& one) { return one.length() <= rival->length(); };
    return HasCommitsOf(*rival, chosen) == Containment::kNo &&
           Select(voters, votes).size() >= majority;
  });
}

RecoveryPlan::History DescribeHistory(const Candidates& history,
                                      const std::vector<Candidates>& all) {
  const Candidate& best = FindBest(history);
  RecoveryPlan::History described{.last = best.replica.last,
                                  .changed_unix_micros = best.replica.history.changed_unix_micros,
                                  .changed_by = best.replica.history.changed_by};
  for (const Candidate* one : history) {
    described.nodes.push_back(one->node);
  }
  if (best.replica.partition != kMetaPartition) {
    return described;
  }
  std::vector<const PlannedNode*> catalogs;
  catalogs.reserve(all.size());
  for (const Candidates& other : all) {
    catalogs.push_back(FindBest(other).home);
  }
  for (const ListedRepository& repository : best.home->summary->repositories) {
    if (!std::ranges::all_of(catalogs, [&](const auto* one) { return one->Lists(repository); })) {
      described.repositories.push_back(repository.name);
    }
  }
  return described;
}

// A log that only turns into another history is no damage, although its replica is fenced and set aside.
void DescribeDamage(const Candidate& chosen, const Candidates& usable, RecoveryPlan::Group& group) {
  const Candidates damaged = Select(usable, [](const Candidate& one) {
    return one.replica.serves_damaged || (one.replica.fenced && !one.replica.set_aside);
  });
  if (damaged.empty() || group.repository.empty()) {
    return;
  }
  for (const Candidate* one : usable) {
    if (one->is_intact()) {
      group.intact.push_back(one->node);
    } else if (std::ranges::count(damaged, one) > 0) {
      group.damaged.push_back(one->node);
    }
  }
  const Candidates ahead =
      Select(damaged, [&chosen](const Candidate& one) { return MustSetAside(one, chosen); });
  if (!ahead.empty()) {
    group.passed_over = DescribeHistory(ahead, {});
  }
}

// A choice for the repository precedes those for everything.
std::optional<std::size_t> FindChosen(const RecoveryPlan::Fork& fork,
                                      std::vector<HistoryChoice> choices) {
  std::stable_partition(choices.begin(), choices.end(),
                        [](const auto& one) { return !one.repository.empty(); });
  for (const HistoryChoice& choice : choices) {
    const bool applies = choice.repository.empty() || choice.repository == fork.repository;
    for (std::size_t index = 0; applies && index < fork.histories.size(); ++index) {
      if (std::ranges::count(fork.histories[index].nodes, choice.node) > 0) {
        return index;
      }
    }
  }
  return std::nullopt;
}

class RecoveryPlanner {
 public:
  // `survivors` are in the order of nodes. Both arguments must outlive this object.
  RecoveryPlanner(const std::vector<NodeSummary>& survivors,
                  const std::vector<HistoryChoice>& choices)
      : choices_(choices),
        detailed_(std::ranges::all_of(survivors, &NodeSummary::detailed)),
        compared_(std::ranges::all_of(survivors, &NodeSummary::compared)),
        knows_damage_(std::ranges::all_of(survivors, &NodeSummary::knows_damage)) {
    for (const NodeSummary& survivor : survivors) {
      PlannedNode& node = nodes_.emplace_back(PlannedNode{.summary = &survivor});
      for (const auto* list : {&survivor.repositories, &survivor.unfinished}) {
        for (const ListedRepository& repository : *list) {
          node.listed.emplace(repository.partition, &repository);
        }
      }
      plan_.next_partition = std::max(plan_.next_partition, survivor.next_partition);
      if (!survivor.replicas.empty()) {
        plan_.next_partition =
            std::max(plan_.next_partition, survivor.replicas.back().partition.Next());
      }
    }
  }

  Result<RecoveryPlan> Run() && {
    AddGroup({.partition = kMetaPartition, .name = {}});
    const auto directory = std::ranges::find(nodes_, plan_.groups.front().from,
                                             [](const auto& one) { return one.summary->node; });
    if (directory == nodes_.end()) {
      return NoPlan("no survivor has a readable catalog of repositories");
    }
    const bool knows_catalog = plan_.FindOpenFork() == nullptr;
    QUORATE_TRY(knows_catalog ? ListNodes(*directory->summary) : Ok());
    for (const ListedRepository& repository : directory->summary->repositories) {
      AddGroup(repository);
    }
    AddUnlisted(*directory);
    // Voters that have forgotten something of one group may have forgotten something of all.
    for (RecoveryPlan::Group& group : plan_.groups) {
      group.complete = group.complete && !voters_went_back_;
      // Elections alone can give a learner committed entries that such voters will contradict.
      group.untouched =
          group.untouched && !(voters_went_back_ && with_other_learner_.contains(group.partition));
    }
    QUORATE_TRY(knows_catalog ? CheckChoices() : Ok());
    return std::move(plan_);
  }

 private:
  // Leaves out the members that some survivor's summary lacks.
  std::vector<Candidate> ListReplicas(PartitionId partition) const {
    std::vector<Candidate> replicas;
    for (const PlannedNode& node : nodes_) {
      const NodeSummary& survivor = *node.summary;
      const auto found =
          std::ranges::lower_bound(survivor.replicas, partition, {}, &ReplicaSummary::partition);
      if (found == survivor.replicas.end() || found->partition != partition) {
        continue;
      }
      const auto own = std::ranges::find(survivor.nodes, survivor.node, &ListedNode::node);
      replicas.push_back({.home = &node,
                          .node = survivor.node,
                          .replica = *found,
                          .read_replica = own != survivor.nodes.end() && own->read_replica});
      ReplicaSummary& replica = replicas.back().replica;
      if (!detailed_) {
        replica.applied = {};
        replica.fenced = replica.set_aside = false;
      }
      if (!compared_) {
        replica.history = {};
      }
      if (!knows_damage_) {
        replica.serves_damaged = replica.suspected = false;
      }
    }
    return replicas;
  }

  // Returns whether its partition holds another repository than the chosen catalog has there.
  bool IsForeign(const Candidate& one, const ListedRepository& repository) const {
    if (!compared_ || repository.partition == kMetaPartition) {
      return false;
    }
    return one.replica.identity == 0 ? of_other_catalogs_.contains(one.node)
                                     : one.replica.identity != repository.identity;
  }

  void SetAside(const Candidate& one) {
    const PartitionId partition = one.replica.partition;
    const std::string name = one.home->NameOf(partition);
    std::vector<RecoveryPlan::SetAside>& all = plan_.set_aside;
    auto same = all.rbegin();
    while (same != all.rend() && same->partition == partition && same->repository != name) {
      ++same;
    }
    if (same != all.rend() && same->partition == partition) {
      same->nodes.push_back(one.node);
    } else {
      all.push_back({.partition = partition, .repository = name, .nodes = {one.node}});
    }
  }

  // Returns the replicas of which one continues, and removes those of other histories from `usable`.
  Candidates ChooseHistory(const ListedRepository& repository, Candidates& usable) {
    const std::vector<Candidates> histories = Split(usable);
    if (histories.size() == 1) {
      return usable;
    }
    RecoveryPlan::Fork fork{.partition = repository.partition, .repository = repository.name};
    for (const Candidates& history : histories) {
      fork.histories.push_back(DescribeHistory(history, histories));
    }
    fork.chosen = FindChosen(fork, choices_);
    const Candidates& chosen = histories[fork.chosen.value_or(0)];
    const Candidate& end = *FindEnds(chosen).front();
    const Candidates others = Select(usable, [&](const Candidate& one) {
      return std::ranges::count(chosen, &one) == 0 && !Covers(end, one);
    });
    for (const Candidate* one : others) {
      SetAside(*one);
      std::erase(usable, one);
      if (repository.partition == kMetaPartition) {
        of_other_catalogs_.insert(one->node);
      }
    }
    plan_.forks.push_back(std::move(fork));
    voters_went_back_ = true;
    return chosen;
  }

  void AddGroup(const ListedRepository& repository) {
    const std::size_t aside_before = plan_.set_aside.size();
    std::vector<Candidate> replicas = ListReplicas(repository.partition);
    Candidates usable;
    bool damaged = false;
    for (const Candidate& one : replicas) {
      if (IsForeign(one, repository)) {
        SetAside(one);
      } else if (one.replica.damage.empty()) {
        usable.push_back(&one);
      } else {
        damaged = true;
      }
    }
    RecoveryPlan::Group& group = plan_.groups.emplace_back(RecoveryPlan::Group{
        .partition = repository.partition, .repository = repository.name, .from = {}, .last = {}});
    if (usable.empty()) {
      return;
    }
    if (KeepsDamagedReplicas(usable)) {
      for (Candidate& one : replicas) {
        one.replica.fenced = one.replica.fenced && !one.replica.serves_damaged;
      }
    }
    const Candidates of_history = ChooseHistory(repository, usable);
    const Candidate& chosen = FindBest(of_history);
    bool is_uncertain = false;
    for (const Candidate* one : usable) {
      is_uncertain = is_uncertain || HasCommitsOf(chosen, *one) == Containment::kUnknown;
      if (MustSetAside(*one, chosen)) {
        SetAside(*one);
      }
    }
    Judge(chosen, usable, damaged, is_uncertain || plan_.set_aside.size() > aside_before, group);
    DescribeDamage(chosen, usable, group);
    const ReplicaHistory& history = chosen.replica.history;
    group.identity = repository.identity;
    group.newest = history.NewestUpTo(group.untouched ? history.committed : group.last.lsn);
  }

  // Determines whether the group has a majority that will continue with the chosen log.
  void Judge(const Candidate& chosen, const Candidates& usable, bool damaged, bool may_lack_changes,
             RecoveryPlan::Group& group) {
    const Candidate& longest = FindLongest(usable);
    const std::vector<ReplicaId>& members = longest.replica.voters;
    const std::size_t majority = members.size() / 2 + 1;
    const Candidates voters = SelectVoters(usable, members);
    const Candidates intact = Select(voters, [](const auto& one) { return !one.replica.fenced; });
    const bool serves = detailed_ && intact.size() >= majority;
    const bool went_back = MayElectWithout(chosen, voters, majority);
    voters_went_back_ = voters_went_back_ || went_back;
    const bool is_doubtful = may_lack_changes || went_back;
    const bool voter_has_log =
        !compared_ || std::ranges::any_of(intact, [&chosen](const Candidate* one) {
          return one->length() == chosen.length() && Covers(*one, chosen);
        });
    if (std::ranges::any_of(usable, [&](const Candidate* one) {
          return std::ranges::count(voters, one) == 0 && one->length() != chosen.length();
        })) {
      with_other_learner_.insert(group.partition);
    }
    group.from = chosen.node;
    group.last = chosen.replica.last;
    group.untouched = serves && voter_has_log && !is_doubtful &&
                      group.partition != kMetaPartition &&
                      !QUORATE_INJECTED(injected_bugs, recover_intact_groups);
    group.complete =
        !is_doubtful &&
        (group.untouched || (voters.size() >= majority && chosen.length() == longest.length()));
    group.impaired =
        detailed_ && !serves && !members.empty() && (damaged || intact.size() < voters.size());
  }

  // The members of the new cluster. The chosen catalog must know each of them.
  Status ListNodes(const NodeSummary& directory) {
    std::set<NodeId> surviving;
    for (const PlannedNode& node : nodes_) {
      const NodeSummary& survivor = *node.summary;
      const auto listed = std::ranges::find(directory.nodes, survivor.node, &ListedNode::node);
      const bool known =
          listed != directory.nodes.end() && listed->incarnation == survivor.incarnation;
      if (!known && nodes_.size() > 1) {
        return NoPlan(fmt::format(
            plan_.forks.empty()
                ? fmt::runtime("node {0} is no longer a member of the cluster. Omit it")
                : fmt::runtime(
                      "the chosen history does not know node {0}. Choose that of node {0} with "
                      "\"histories\", or omit the node and keep its data "
                      "directory: it may have the only copy of its history"),
            survivor.node.value));
      }
      surviving.insert(survivor.node);
      plan_.survivors.push_back(known ? *listed
                                      : ListedNode{.node = survivor.node,
                                                   .incarnation = survivor.incarnation,
                                                   .address = {}});
    }
    for (const ListedNode& listed : directory.nodes) {
      if (!surviving.contains(listed.node)) {
        plan_.abandoned.push_back(listed.node);
      }
    }
    return Ok();
  }

  // The replicas that no name leads to. The group of an unfinished fork or deletion continues, so that this can end. So does
  // any group if a summary is not `compared`, because that lacks what the end of the catalog's log creates.
  void AddUnlisted(const PlannedNode& directory) {
    std::set<PartitionId> planned;
    for (const RecoveryPlan::Group& group : plan_.groups) {
      planned.insert(group.partition);
    }
    for (const PlannedNode& node : nodes_) {
      for (const ReplicaSummary& replica : node.summary->replicas) {
        if (!planned.insert(replica.partition).second) {
          continue;
        }
        if (const auto unfinished = directory.listed.find(replica.partition);
            unfinished != directory.listed.end()) {
          AddGroup({.partition = replica.partition,
                    .name = {},
                    .identity = unfinished->second->identity});
        } else if (!compared_) {
          AddGroup({.partition = replica.partition, .name = {}});
        } else {
          for (const Candidate& one : ListReplicas(replica.partition)) {
            SetAside(one);
          }
        }
      }
    }
  }

  // A mistyped name must not leave its repository to another choice.
  Status CheckChoices() const {
    for (const HistoryChoice& choice : choices_) {
      if (choice.repository.empty()) {
        continue;
      }
      const auto fork =
          std::ranges::find(plan_.forks, choice.repository, &RecoveryPlan::Fork::repository);
      if (fork == plan_.forks.end()) {
        return NoPlan(fmt::format("no repository {} has two histories", choice.repository));
      }
      if (!fork->chosen || FindChosen(*fork, {choice}) != fork->chosen) {
        return NoPlan(fmt::format("node {} has none of the histories of {}, or another is chosen",
                                  choice.node.value, choice.repository));
      }
    }
    return Ok();
  }

  const std::vector<HistoryChoice>& choices_;
  const bool detailed_;
  const bool compared_;
  const bool knows_damage_;
  std::vector<PlannedNode> nodes_;
  std::set<NodeId> of_other_catalogs_;
  std::set<PartitionId> with_other_learner_;  // Its log ends elsewhere than the chosen one.
  bool voters_went_back_ = false;
  RecoveryPlan plan_;
};

// A plan with a summary that is not `compared` cannot follow a choice. The other summaries may still prove that one is needed.
void AddForksOfCompared(std::vector<NodeSummary> survivors, RecoveryPlan& plan) {
  for (const NodeSummary& survivor : survivors) {
    if (!survivor.compared) {
      plan.uncompared.push_back(survivor.node);
    }
  }
  std::erase_if(survivors, [](const NodeSummary& survivor) { return !survivor.compared; });
  const std::vector<HistoryChoice> none;
  if (Result<RecoveryPlan> of_some = RecoveryPlanner(survivors, none).Run()) {
    plan.forks = std::move(of_some->forks);
  }
}

}  // namespace

Result<HistoryChoice> HistoryChoice::Parse(std::string_view text) {
  const std::size_t equals = text.rfind('=');
  const bool is_named = equals != std::string_view::npos;
  const std::string_view digits = is_named ? text.substr(equals + 1) : text;
  HistoryChoice choice{.repository = std::string(text.substr(0, is_named ? equals : 0))};
  const char* const end = digits.data() + digits.size();
  const auto parsed = std::from_chars(digits.data(), end, choice.node.value);
  if (parsed.ec != std::errc() || parsed.ptr != end || equals == 0) {
    return NoPlan(fmt::format("'{}' names no history: expected NODE or REPOSITORY=NODE", text));
  }
  return choice;
}

std::string HistoryChoice::ToString() const {
  return fmt::format("{}{}{}", repository, repository.empty() ? "" : "=", node.value);
}

const RecoveryPlan::Fork* RecoveryPlan::FindOpenFork() const {
  const auto open = std::ranges::find_if(forks, [](const Fork& fork) { return !fork.chosen; });
  return open == forks.end() ? nullptr : &*open;
}

Status RecoveryPlan::CheckDecided() const {
  const Fork* const open = FindOpenFork();
  if (open == nullptr) {
    return Ok();
  }
  const std::string what = "the survivors have different histories of " +
                           NameOfPartition(open->partition, open->repository);
  return NoPlan(uncompared.empty()
                    ? what + ". Choose the one that continues with \"histories\""
                    : fmt::format("{}, and the release of node {} cannot choose one. Upgrade it, "
                                  "make all summaries again, and choose with \"histories\"",
                                  what, uncompared.front().value));
}

std::string NameOfPartition(PartitionId partition, const std::string& repository) {
  if (partition == kMetaPartition) {
    return "(catalog of repositories)";
  }
  return repository.empty()
             ? fmt::format("(partition {}, created or deleted last)", partition.value)
             : repository;
}

Result<RecoveryPlan> PlanRecovery(const std::vector<NodeSummary>& given,
                                  const std::vector<HistoryChoice>& choices) {
  std::vector<NodeSummary> survivors = given;
  std::ranges::sort(survivors, {}, &NodeSummary::node);
  QUORATE_TRY(CheckFit(survivors, choices));
  const auto earlier = std::ranges::find(survivors, false, &NodeSummary::compared);
  if (earlier != survivors.end() && !choices.empty()) {
    return NoPlan(fmt::format(
        "the release of node {} cannot choose a history. Upgrade it, and make all summaries again",
        earlier->node.value));
  }
  RecoveryPlan plan = QUORATE_TRY(RecoveryPlanner(survivors, choices).Run());
  if (earlier != survivors.end()) {
    AddForksOfCompared(survivors, plan);
  }
  return plan;
}

}  // namespace quorate::cluster
