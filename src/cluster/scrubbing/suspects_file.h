// The file DATA/suspects: the replicas of this node that need a check, and the damage that is known in them.
//
// docs/formats/data_directory.md, docs/decisions/0074-known-damage-is-advice.md. Both functions block.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::cluster {

// From the lightest to the heaviest.
enum class KnownDamage : std::uint8_t {
  kNone,        // The replica is only suspected.
  kUnreadable,  // Its check fails with an error.
  kLfsFiles,    // No other replica has delivered them.
  kReferences,  // They differ from those of the other replicas.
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
// Durable when it returns. After a crash the file is the old or the new one.
Status SaveSuspects(const DamageVerdicts& suspects, const std::string& data,
                    env::FileSystem& files);

}  // namespace quorate::cluster
