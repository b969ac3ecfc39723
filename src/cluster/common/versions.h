// The features that need a cluster version (cluster/meta/cluster_version.h). Code names a feature, never a number.
//
// A released version is closed: 2 and 3 belong to builds of 0.1, 4 to 0.2, 5 to 0.3, and 6 to 0.4. A new feature gets a row with a
// version that is not released yet, which becomes the maximum of peer::Versions.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace quorate::cluster {

// clang-format off
inline constexpr std::uint32_t kVersionOfRemovals     = 2;  // Removing objects; forks.
inline constexpr std::uint32_t kVersionOfServiceLayer = 3;  // Owners and positions of webhooks; entries of format 2.
inline constexpr std::uint32_t kVersionOfGroupRecords = 3;  // Deletions as entries; hidden forks; links; descriptors; quiescence.
inline constexpr std::uint32_t kVersionOfManifests    = 3;  // Random ids of repositories; timelines and manifests.
inline constexpr std::uint32_t kVersionOfStorages     = 3;  // The storages of GitLab.
inline constexpr std::uint32_t kVersionOfMovingIn     = 3;  // LFS files and locks; imports; former names.
inline constexpr std::uint32_t kVersionOfEarlyVotes   = 4;  // A new group votes while its replicas are being created.
inline constexpr std::uint32_t kVersionOfQuotas       = 4;  // Quotas; the counter of a repository's bytes.
inline constexpr std::uint32_t kVersionOfReadReplicas = 4;  // The roles of nodes; missed purges.
inline constexpr std::uint32_t kVersionOfMirrors      = 4;  // Mirrors, and the leases of those that push.
inline constexpr std::uint32_t kVersionOfProviders    = 4;  // Users who are bound to an OpenID Connect provider.
inline constexpr std::uint32_t kVersionOfFiveReplicas = 5;  // The number of replicas in the catalog.
inline constexpr std::uint32_t kVersionOfPrefixRules  = 5;  // Rules for all repositories below a prefix.
inline constexpr std::uint32_t kVersionOfClientIds    = 5;  // The client id with which a user was bound to a provider.
inline constexpr std::uint32_t kVersionOfRemoteAccess = 6;  // The Authorization header of a webhook; mirrors without LFS, or with unusual SSH URLs.
inline constexpr std::uint32_t kVersionOfRunningTime  = 7;  // The counter by which data ages.
inline constexpr std::uint32_t kVersionOfPurgedIds    = 7;  // A repository remembers its purged objects, and its restored copies.
inline constexpr std::uint32_t kVersionOfEventStarts  = 7;  // A webhook starts at a position of the log, and its positions are archived.
inline constexpr std::uint32_t kVersionOfSuspensions  = 7;  // Suspended credentials; SSH keys that expire.
// clang-format on

// What `quorate cluster status` lists until the version has risen.
struct Protection {
  std::uint32_t version;
  std::string_view what;
};
inline constexpr auto kProtections = std::to_array<Protection>({
    {kVersionOfServiceLayer, "webhooks have an owner"},
    {kVersionOfServiceLayer, "a webhook's position within a push is stored"},
    {kVersionOfServiceLayer, "push options are stored once per push"},
    {kVersionOfGroupRecords, "a fork is whole or absent"},
    {kVersionOfGroupRecords, "a deletion is an entry of the repository's group"},
    {kVersionOfGroupRecords, "replicas compare their histories"},
    {kVersionOfGroupRecords, "a recovery knows which replicas were fenced"},
    {kVersionOfGroupRecords, "the catalog knows the members of each group"},
    {kVersionOfManifests, "the archive has timelines, manifests, purges and retention"},
    {kVersionOfQuotas, "quotas can limit the size of repositories"},
    {kVersionOfFiveReplicas, "repositories can have five replicas"},
    {kVersionOfPrefixRules, "a prefix can have rules"},
    {kVersionOfRunningTime, "unreachable objects and old backups are removed by age"},
    {kVersionOfPurgedIds, "a repository refuses its purged objects"},
    {kVersionOfEventStarts, "a new webhook gets its first events whatever the clocks say"},
    {kVersionOfEventStarts, "a restore sends the events that were waiting"},
    {kVersionOfSuspensions, "a person whom the provider refuses loses tokens and keys"},
    {kVersionOfSuspensions, "an SSH key expires with the token that added it"},
});

}  // namespace quorate::cluster
