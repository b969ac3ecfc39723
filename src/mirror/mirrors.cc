#include "mirror/mirrors.h"

#include <chrono>
#include <utility>

#include "mirror/lost_owners.h"

namespace quorate::mirror {

Mirrors::Mirrors(HostOptions hosts, const service::Services& services, env::StrandPool& pool)
    : deps_(services.deps),
      runner_(std::move(hosts), services, pool, board_),
      schedule_(deps_.node, board_),
      follower_(deps_.node, board_, runner_),
      tasks_(deps_.node.TasksOn(pool)),
      loop_(follower_,
            {deps_.node.metadata(), deps_.node.repositories(), deps_.node.TasksOn(pool),
             "follow_mirrors"},
            {.total = 4, .per_receiver = 2}) {
}

void Mirrors::Start() {
  using namespace std::chrono_literals;
  AnswerWith(deps_.node.admin(), [this](const Question& question) { return AnswerTo(question); });
  tasks_.Add("schedule_mirrors", {.period = 1s, .at_rest = 5s}, [this] {
    runner_.CancelOutdated();
    tasks_.rest().DisturbIf(schedule_.Poll());
  });
  tasks_.Add("survey_mirrors", {.period = 5s, .first = 1s}, [this] {
    Survey();
    UpdateMetrics();
    return DisownLost();
  });
  tasks_.Start();
  loop_.Start();
}

void Mirrors::BeginStop() {
  tasks_.Stop();
  loop_.Stop();
  runner_.CancelAll();
}

void Mirrors::Stop() {
  runner_.AwaitRuns();
}

Answer Mirrors::AnswerTo(const Question& question) {
  for (const Order& order : question.orders) {
    runner_.Start(order);
  }
  // In this order, a run that is just ending is either running or has its status.
  Answer answer{.running = runner_.Running()};
  for (const std::uint64_t mirror : question.mirrors) {
    answer.statuses.emplace(mirror, board_.Find(mirror));
  }
  if (!question.repositories.empty() && deps_.node.membership().CheckContact()) {
    answer.replicas = FindReplicas(question.repositories);
  }
  return answer;
}

std::map<std::string, Replica> Mirrors::FindReplicas(
    const std::set<std::string>& repositories) const {
  std::set<PartitionId> led;
  for (const cluster::LedRepository& repository : deps_.node.repositories().ListLed()) {
    led.insert(repository.partition);
  }
  std::map<std::string, Replica> replicas;
  for (const std::string& name : repositories) {
    const Result<cluster::StoredRepository> stored = deps_.node.repositories().ReadStored(name);
    if (stored && stored->snapshot.lsn() != Lsn{}) {
      replicas[name] = {.partition = stored->partition,
                        .leads = led.contains(stored->partition),
                        .applied = stored->snapshot.lsn()};
    }
  }
  return replicas;
}

// Every node learns all statuses, so they outlive the node that ran a mirror.
void Mirrors::Survey() {
  Question question;
  for (const auto& [repository, mirrors] : deps_.node.access().Mirrors()) {
    for (const access::Mirror& mirror : *mirrors) {
      question.mirrors.insert(mirror.id);
    }
  }
  board_.KeepOnly(question.mirrors);
  if (!question.mirrors.empty()) {
    Collect(AskAll(deps_.node, question), board_);
  }
}

// Not only at the start: a node of release 0.4.0 may delete a user later.
Status Mirrors::DisownLost() {
  for (const auto& [repository, partition] : partitions_) {
    QUORATE_TRY(DisownLostMirrors(deps_.node, partition));
  }
  return Ok();
}

// Listing all repositories is too slow for every round, so only a new or changed name causes it.
void Mirrors::UpdatePartitions() {
  const auto is_outdated = [this](const auto& named) {
    return deps_.node.catalog().FindName(named.second) != named.first;
  };
  std::erase_if(partitions_, is_outdated);
  std::set<std::string> unknown;
  for (const auto& [repository, mirrors] : deps_.node.access().Mirrors()) {
    if (!partitions_.contains(repository)) {
      unknown.insert(repository);
    }
  }
  if (unknown.empty()) {
    return;
  }
  if (const auto all = deps_.node.repositories().List()) {
    for (const cluster::RepositoryDescription& one : *all) {
      if (unknown.contains(one.name)) {
        partitions_.emplace(one.name, one.partition);
      }
    }
  }
}

// Every user may read the metrics, so no label has the name of a repository.
void Mirrors::UpdateMetrics() {
  constexpr const char* kAge = "quorate_mirror_success_age_seconds";
  constexpr const char* kInterval = "quorate_mirror_interval_seconds";
  constexpr const char* kBehind = "quorate_mirror_behind";
  const std::int64_t now = deps_.node.wall_clock().NowSeconds();
  std::set<env::Labels> outdated = std::exchange(exported_, {});
  UpdatePartitions();
  for (const auto& [repository, partition] : partitions_) {
    const auto mirrors = deps_.node.access().MirrorsOf(repository);
    for (const access::Mirror& mirror : *mirrors) {
      const env::Labels labels = {{"partition", std::to_string(partition.value)},
                                  {"mirror", mirror.name}};
      deps_.metrics.GetGauge(kAge, "Time since the last successful run of a mirror.", labels)
          .Set(static_cast<double>(SecondsWithoutSuccess(mirror, board_.Find(mirror.id), now)));
      deps_.metrics.GetGauge(kInterval, "How often a mirror should run.", labels)
          .Set(static_cast<double>(mirror.every_seconds));
      const std::string_view state = StateOf(mirror, board_.Find(mirror.id), now);
      deps_.metrics.GetGauge(kBehind, "1 unless a mirror is ok or unchecked.", labels)
          .Set(state == "ok" || state == "unchecked" ? 0 : 1);
      outdated.erase(labels);
      exported_.insert(labels);
    }
  }
  for (const env::Labels& labels : outdated) {
    deps_.metrics.RemoveGauge(kAge, labels);
    deps_.metrics.RemoveGauge(kBehind, labels);
    deps_.metrics.RemoveGauge(kInterval, labels);
  }
}

}  // namespace quorate::mirror
