// This header lists the features that need a cluster version (cluster/meta/cluster_version.h). Code
// names a feature, never a number.
//
// A released version is closed. A new feature gets a row with a version that is not released yet, which becomes the maximum
// of peer::Versions. A row is deleted when the minimum of peer::Versions reaches its version.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace quorate::cluster {

// clang-format off
inline constexpr std::uint32_t kVersionOfRunningTime = 7;  // The counter by which data ages.
inline constexpr std::uint32_t kVersionOfPurgedIds   = 7;  // A repository remembers its purged objects, and its restored copies.
inline constexpr std::uint32_t kVersionOfEventStarts = 7;  // A webhook starts at a position of the log, and its positions are archived.
inline constexpr std::uint32_t kVersionOfSuspensions = 7;  // Suspended credentials; SSH keys that expire.
inline constexpr std::uint32_t kVersionOfSigners     = 7;  // pushRule.signed = verified, and pushRule.signers.
inline constexpr std::uint32_t kVersionOfNarrowTokens = 7;  // Tokens with patterns of references; signing keys.
inline constexpr std::uint32_t kVersionOfEventFeed   = 7;  // Stamped keys, and the events in them.
inline constexpr std::uint32_t kVersionOfCreations   = 7;  // The catalog has the time and the id of a creation.
inline constexpr std::uint32_t kVersionOfLfsBucket   = 7;  // Replicas drop the bytes of LFS files that a bucket has.
// clang-format on

// `quorate cluster status` lists each Protection as waiting until the cluster version has risen to
// its `version`.
struct Protection {
  std::uint32_t version;
  std::string_view what;
};
inline constexpr auto kProtections = std::to_array<Protection>({
    {kVersionOfRunningTime, "unreachable objects and old backups are removed by age"},
    {kVersionOfPurgedIds, "a repository refuses its purged objects"},
    {kVersionOfEventStarts, "a new webhook gets its first events whatever the clocks say"},
    {kVersionOfEventStarts, "a restore sends the events that were waiting"},
    {kVersionOfSuspensions, "a person whom the provider refuses loses tokens and keys"},
    {kVersionOfSuspensions, "an SSH key expires with the token that added it"},
    {kVersionOfEventFeed, "the feed of events records who has changed what"},
});

}  // namespace quorate::cluster
