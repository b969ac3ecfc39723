#include "cluster/placement/room_forecast.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <tuple>

#include "cluster/placement/node_loads.h"

namespace quorate::cluster {
namespace {

class RoomForecaster {
 public:
  RoomForecaster(const Groups& groups, const NodeSpaceMap& targets) : loads_(groups) {
    constexpr std::uint64_t kUnlimited = std::numeric_limits<std::int64_t>::max();
    for (const auto& [node, space] : targets) {
      left_[node] =
          static_cast<std::int64_t>(std::min(kUnlimited, space.spare.value_or(kUnlimited)));
    }
  }

  // Where they fit, and among those nodes where they cost least.
  void Place(const SurveyedGroup& group, std::size_t count) {
    const Cargo cargo(group);
    std::vector<std::tuple<std::int64_t, std::int64_t, std::int64_t, NodeId>> places;
    for (const auto& [node, left] : left_) {
      if (!group.HasMember(node)) {
        const auto cost = static_cast<std::int64_t>(loads_.Costs(cargo, node));
        const std::int64_t lacking = cost - std::clamp<std::int64_t>(left, 0, cost);
        places.emplace_back(lacking, cost, -left, node);
      }
    }
    std::ranges::sort(places);
    places.resize(std::min(places.size(), count));
    for (const auto& [lacking, cost, order, node] : places) {
      loads_.Add(group, node);
      left_.at(node) -= cost;
      bytes_ += static_cast<std::uint64_t>(cost);
    }
  }

  RoomForecast Finish() const {
    RoomForecast forecast{.bytes = bytes_};
    for (const auto& [node, left] : left_) {
      if (left < 0) {
        forecast.missing_bytes += static_cast<std::uint64_t>(-left);
        forecast.short_nodes.push_back(node);
      }
    }
    return forecast;
  }

 private:
  NodeLoads loads_;
  std::map<NodeId, std::int64_t> left_;  // Free bytes.
  std::uint64_t bytes_ = 0;
};

}  // namespace

RoomForecast ForecastRoom(const Groups& groups, const NodeSpaceMap& targets,
                          const std::vector<NodeId>& leaving, std::size_t replicas) {
  std::vector<const SurveyedGroup*> large;
  for (const auto& [partition, group] : groups) {
    if (group.bytes > 0) {
      large.push_back(&group);
    }
  }
  std::ranges::stable_sort(large, std::greater<>(), &SurveyedGroup::bytes);
  RoomForecaster forecaster(groups, targets);
  const auto stays = [&leaving](NodeId node) { return std::ranges::count(leaving, node) == 0; };
  for (const SurveyedGroup* group : large) {
    const auto kept = static_cast<std::size_t>(std::ranges::count_if(group->voters, stays) +
                                               std::ranges::count_if(group->learners, stays));
    if (kept < replicas) {
      forecaster.Place(*group, replicas - kept);
    }
  }
  return forecaster.Finish();
}

}  // namespace quorate::cluster
