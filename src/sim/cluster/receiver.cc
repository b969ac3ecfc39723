#include "sim/cluster/receiver.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

namespace quorate::sim {

// Few deliveries fail, and none twice: the pauses would outlast the simulation run.
Result<http_client::Response> SimulatedReceiver::Take(NodeLife& from,
                                                      const hooks::Delivery& delivery) {
  constexpr std::uint64_t kFailsOneIn = 11;
  constexpr std::size_t kFailuresMax = 8;
  if (from.dead()) {
    return Error(Code::kUnavailable, "the node is dead");
  }
  const nlohmann::json event = nlohmann::json::parse(delivery.body);
  const git::ObjectId commit =
      git::ObjectId::FromHex(git::ObjectFormat::kSha1, event.at("after").get<std::string>())
          .value_or(git::ObjectId());
  const std::lock_guard lock(mutex_);
  const bool fails = ++requests_ % kFailsOneIn == 0 && failed_.size() < kFailuresMax &&
                     failed_.insert(delivery.id).second;
  if (fails && requests_ % 2 == 0) {
    return http_client::Response{.status = 503};
  }
  std::vector<git::ObjectId>& arrived =
      arrived_[PartitionId{event.at("repository").at("id").get<std::uint64_t>()}];
  if (std::ranges::count(arrived, commit) == 0) {
    arrived.push_back(commit);
  }
  if (fails) {
    return Error(Code::kUnavailable, "the answer is lost");
  }
  return http_client::Response{.status = 204};
}

std::string SimulatedReceiver::FindUndelivered(SimulatedRepository& repository) const {
  std::unique_lock lock(mutex_);
  const auto found = arrived_.find(repository.partition);
  const std::vector<git::ObjectId> arrived =
      found == arrived_.end() ? std::vector<git::ObjectId>() : found->second;
  lock = std::unique_lock(repository.mutex);
  std::uint64_t place = 0;
  for (const git::ObjectId& commit : arrived) {
    const std::string& value = repository.commits.at(commit);
    if (!value.starts_with(fmt::format("{} ", ++place))) {
      return fmt::format("webhook {} of {} is of '{}'", place, repository.name, value);
    }
    if (const RegisterCheck::Complaint wrong = repository.branch.OnRead(place, value)) {
      return fmt::format("a webhook of {}: {}", repository.name, *wrong);
    }
  }
  return place < repository.branch.floor()
             ? fmt::format("push {} of {} has no webhook", place + 1, repository.name)
             : std::string();
}

}  // namespace quorate::sim
