// The file DATA/suspects lists the replicas of this node that need a check, and the damage that is
// known in them.
//
// See docs/formats/data_directory.md and docs/decisions/0074-known-damage-is-advice.md. Both
// functions block.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::cluster {

// The kinds of damage are ordered from the lightest to the heaviest.
enum class KnownDamage : std::uint8_t {
  kNone,        // The replica is only suspected.
  kUnreadable,  // The replica's check fails with an error.
  kLfsFiles,    // LFS files are damaged, and no other replica has delivered them.
  kReferences,  // The references differ from those of the other replicas.
  kObjects,
};

struct DamageVerdict {
  KnownDamage damage = KnownDamage::kNone;
  bool fenced = false;     // A check has given the replica up for a copy.
  bool serves = false;     // A check has found no better replica, so it keeps its clients.
  bool unchecked = false;  // Only a damaged pack is known, so replacing that ends the verdict.

  bool needs_copy() const { return damage >= KnownDamage::kReferences; }
  // Returns whether other nodes should serve the clients of the replica.
  bool diverts() const { return needs_copy() && !serves; }

  friend bool operator==(const DamageVerdict&, const DamageVerdict&) = default;
};

using DamageVerdicts = std::map<StorageId, DamageVerdict>;

// `data` is the data directory. Skips lines that it cannot parse. A missing file is empty.
Result<DamageVerdicts> LoadSuspects(const std::string& data, env::FileSystem& files);
// Writes the file, which is durable when the call returns. After a crash, the file has either its
// old or its new content.
Status SaveSuspects(const DamageVerdicts& suspects, const std::string& data,
                    env::FileSystem& files);

}  // namespace quorate::cluster
