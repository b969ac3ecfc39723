#include "cluster/scrubbing/replica_checks.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorate::cluster {
namespace {

// Each replica has its entry, and the digest of its references. Returns how many damages each gets.
std::vector<std::uint64_t> Compare(
    const std::vector<std::pair<std::uint64_t, std::string>>& found) {
  std::vector<internal::CheckReplicaResponse> answers;
  std::vector<CheckedReplica> replicas(found.size());
  std::vector<CheckedReplica*> pointers;
  for (std::size_t i = 0; i < found.size(); ++i) {
    answers.push_back({.objects = {}, .lsn = Lsn{found[i].first}, .references = found[i].second});
    pointers.push_back(&replicas[i]);
  }
  CompareReferences(answers, pointers);
  std::vector<std::uint64_t> damages;
  damages.reserve(replicas.size());
  for (const CheckedReplica& replica : replicas) {
    damages.push_back(replica.found.found);
  }
  return damages;
}

using Damages = std::vector<std::uint64_t>;

TEST(ReplicaChecksTest, MostReplicasDecideWhatTheReferencesAre) {
  EXPECT_EQ(Compare({{7, "a"}, {7, "a"}, {7, "a"}}), (Damages{0, 0, 0}));
  EXPECT_EQ(Compare({{7, "b"}, {7, "a"}, {7, "a"}}), (Damages{1, 0, 0}));
  EXPECT_EQ(Compare({{7, "a"}, {7, "b"}}), (Damages{0, 0})) << "either may be right";
}

TEST(ReplicaChecksTest, AReplicaAtAnotherEntryMayDiffer) {
  EXPECT_EQ(Compare({{7, "a"}, {7, "a"}, {8, "b"}}), (Damages{0, 0, 0}));
}

}  // namespace
}  // namespace quorate::cluster
