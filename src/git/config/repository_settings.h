// RepositorySettings: what the configuration of a repository means to the server.
//
// service/repository_settings.h reads them from a snapshot. A member has the default given
// here if its variable is not set or has a value that Git would refuse.
// docs/reference/repository_configuration.md explains defaults that differ from Git's.
//
// Immutable and shared; safe from any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "git/config/repository_config.h"
#include "git/object/fsck_levels.h"
#include "git/rules/hidden_refs.h"
#include "git/rules/push_rules.h"
#include "git/rules/ref_protection.h"

namespace quorate::git {

struct RepositorySettings {
  // receive.denyDeleteCurrent. True and false, its older forms, are kRefuse and kIgnore.
  enum class DenyAction : std::uint8_t { kUnset, kIgnore, kWarn, kRefuse };

  // Pushes.
  bool deny_non_fast_forwards = false;
  bool deny_deletes = false;
  DenyAction deny_delete_current = DenyAction::kUnset;
  std::uint64_t max_input_bytes = 0;  // Of a pack; 0: no limit of the repository's own.
  std::vector<RefProtection> protections;
  PushRules push_rules;
  bool advertise_atomic = true;
  bool advertise_push_options = true;
  HiddenRefs hidden_from_pushes;  // transfer.hideRefs, then receive.hideRefs.
  std::optional<bool> receive_fsck_objects;
  std::optional<bool> transfer_fsck_objects;  // Used if receive_fsck_objects is not set.
  // The variables receive.fsck.<id>. Each level is as written, and each id is in lower case.
  std::vector<FsckChange> fsck;

  // Fetches.
  bool import_unfinished = false;  // All of them are refused.
  bool allow_filter = true;
  bool allow_blobless = true;  // The filter blob:none.
  bool allow_blob_limit = true;
  bool allow_treeless = true;  // The filter tree:0.
  bool allow_any_id_in_want = true;
  bool allow_reachable_id_in_want = false;  // allow_any_id_in_want implies these two.
  bool allow_tip_id_in_want = false;
  bool checks_wants = false;  // In protocols v0 and v1, Git compares the wants with the references.
  HiddenRefs hidden_from_fetches;  // transfer.hideRefs, then uploadpack.hideRefs.
  enum class Unborn : std::uint8_t { kIgnore, kAllow, kAdvertise };
  Unborn unborn = Unborn::kAdvertise;  // lsrefs.unborn
  bool advertise_object_info = true;

  bool advertise_session_id = false;
};

using SharedSettings = std::shared_ptr<const RepositorySettings>;

// `entries`: the whole configuration, with canonical names, in any order. As in Git, the last value
// of a variable counts, except that hideRefs uses all values.
RepositorySettings ParseRepositorySettings(const std::vector<ConfigEntry>& entries);

// Returns the rules for the objects of a push.
FsckRules FsckRulesOf(const RepositorySettings& settings);

}  // namespace quorate::git
