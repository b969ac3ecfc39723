// PushFollower starts a push mirror when a repository that this node leads has changed. After a failure it leaves the next
// attempt to the schedule.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "changefeed/follow_loop.h"
#include "mirror/runner.h"

namespace quorate::mirror {

class PushFollower final : public changefeed::Follower {
 public:
  // All outlive it.
  PushFollower(cluster::Node& node, StatusBoard& board, Runner& runner)
      : node_(node), board_(board), runner_(runner) {}

  bool Prepare() override { return node_.access().has_mirrors(); }
  std::vector<std::string> NamesFor(const std::string& repository) const override;
  Result<changefeed::FollowProgress> Follow(const std::string& repository,
                                            const std::string& name) override;
  Result<std::optional<std::int64_t>> FindDue(const cluster::StoredRepository& repository,
                                              const std::string& name) override;

 private:
  // Returns whether all push mirrors have seen this state.
  Result<bool> StartOutdated(const cluster::StoredRepository& repository);

  cluster::Node& node_;
  StatusBoard& board_;
  Runner& runner_;
};

}  // namespace quorate::mirror
