#include "git/config/repository_settings.h"

#include <strings.h>

#include <algorithm>
#include <string_view>

#include "git/config/config_value.h"
#include "git/config/import_marks.h"

namespace quorate::git {
namespace {

using DenyAction = RepositorySettings::DenyAction;
using Unborn = RepositorySettings::Unborn;

constexpr std::string_view kFsckPrefix = "receive.fsck.";

// Looks up variables. Names are canonical.
class Variables {
 public:
  explicit Variables(const std::vector<ConfigEntry>& entries) : entries_(entries) {}

  // All values, in their order; null if it is not set.
  const std::vector<std::string>* All(std::string_view name) const {
    const auto found = std::ranges::find(entries_, name, &ConfigEntry::name);
    return found == entries_.end() || found->values.empty() ? nullptr : &found->values;
  }
  std::optional<std::string> Last(std::string_view name) const {
    const std::vector<std::string>* const values = All(name);
    return values == nullptr ? std::nullopt : std::optional(values->back());
  }
  std::optional<bool> Bool(std::string_view name) const {
    const std::optional<std::string> value = Last(name);
    return value ? ParseConfigBool(*value) : std::nullopt;
  }

 private:
  const std::vector<ConfigEntry>& entries_;
};

DenyAction ParseDenyAction(const std::string& value) {
  if (const std::optional<bool> denies = ParseConfigBool(value)) {
    return *denies ? DenyAction::kRefuse : DenyAction::kIgnore;
  }
  if (strcasecmp(value.c_str(), "ignore") == 0) {
    return DenyAction::kIgnore;
  }
  if (strcasecmp(value.c_str(), "warn") == 0) {
    return DenyAction::kWarn;
  }
  return strcasecmp(value.c_str(), "refuse") == 0 ? DenyAction::kRefuse : DenyAction::kUnset;
}

Unborn ParseUnborn(const std::string& value) {
  if (value == "ignore") {
    return Unborn::kIgnore;
  }
  return value == "allow" ? Unborn::kAllow : Unborn::kAdvertise;
}

void AddHidden(const Variables& variables, std::string_view name, HiddenRefs& hidden) {
  if (const std::vector<std::string>* const values = variables.All(name)) {
    std::ranges::for_each(*values, [&hidden](const std::string& value) { hidden.Add(value); });
  }
}

void ReadPushSettings(const Variables& variables, RepositorySettings& settings) {
  settings.deny_non_fast_forwards = variables.Bool("receive.denynonfastforwards").value_or(false);
  settings.deny_deletes = variables.Bool("receive.denydeletes").value_or(false);
  if (const std::optional<std::string> value = variables.Last("receive.denydeletecurrent")) {
    settings.deny_delete_current = ParseDenyAction(*value);
  }
  if (const std::optional<std::string> value = variables.Last("receive.maxinputsize")) {
    settings.max_input_bytes = static_cast<std::uint64_t>(
        std::max<std::int64_t>(0, ParseConfigInteger(*value).value_or(0)));
  }
  settings.advertise_atomic = variables.Bool("receive.advertiseatomic").value_or(true);
  settings.advertise_push_options = variables.Bool("receive.advertisepushoptions").value_or(true);
  settings.receive_fsck_objects = variables.Bool("receive.fsckobjects");
  settings.transfer_fsck_objects = variables.Bool("transfer.fsckobjects");
  AddHidden(variables, "transfer.hiderefs", settings.hidden_from_pushes);
  AddHidden(variables, "receive.hiderefs", settings.hidden_from_pushes);
}

void ReadFsckSeverities(const std::vector<ConfigEntry>& entries, RepositorySettings& settings) {
  for (const ConfigEntry& entry : entries) {
    if (entry.name.starts_with(kFsckPrefix) && !entry.values.empty()) {
      settings.fsck.push_back({entry.name.substr(kFsckPrefix.size()), entry.values.back()});
    }
  }
}

void ReadProtections(const std::vector<ConfigEntry>& entries, RepositorySettings& settings) {
  for (const ConfigEntry& entry : entries) {
    // The state may have names that were never checked.
    if (entry.name.starts_with(kProtectSection) && CheckProtectionName(entry.name)) {
      ReadProtection(entry.name, entry.values, settings.protections);
    }
  }
}

void ReadFetchSettings(const Variables& variables, RepositorySettings& settings) {
  const auto read = [&variables](std::string_view name, bool& setting) {
    setting = variables.Bool(name).value_or(setting);
  };
  read("uploadpack.allowfilter", settings.allow_filter);
  const auto read_filter = [&](const char* name, bool& allowed) {
    read("uploadpackfilter.allow", allowed);
    read(name, allowed);
    allowed = allowed && settings.allow_filter;
  };
  read_filter("uploadpackfilter.blob:none.allow", settings.allow_blobless);
  read_filter("uploadpackfilter.blob:limit.allow", settings.allow_blob_limit);
  read_filter("uploadpackfilter.tree.allow", settings.allow_treeless);
  read("uploadpack.allowanysha1inwant", settings.allow_any_id_in_want);
  read("uploadpack.allowreachablesha1inwant", settings.allow_reachable_id_in_want);
  read("uploadpack.allowtipsha1inwant", settings.allow_tip_id_in_want);
  // To Git "any" is a mask that includes the other two, and a view has it first.
  settings.checks_wants = !settings.allow_any_id_in_want ||
                          variables.Bool("uploadpack.allowreachablesha1inwant") == false ||
                          variables.Bool("uploadpack.allowtipsha1inwant") == false;
  read("transfer.advertiseobjectinfo", settings.advertise_object_info);
  if (const std::optional<std::string> value = variables.Last("lsrefs.unborn")) {
    settings.unborn = ParseUnborn(*value);
  }
  AddHidden(variables, "transfer.hiderefs", settings.hidden_from_fetches);
  AddHidden(variables, "uploadpack.hiderefs", settings.hidden_from_fetches);
}

}  // namespace

RepositorySettings ParseRepositorySettings(const std::vector<ConfigEntry>& entries) {
  const Variables variables(entries);
  RepositorySettings settings;
  ReadPushSettings(variables, settings);
  ReadFsckSeverities(entries, settings);
  ReadProtections(entries, settings);
  settings.push_rules = ParsePushRules(entries);
  ReadFetchSettings(variables, settings);
  settings.import_unfinished = variables.Last(kImportStateVariable) == kImportUnfinished;
  settings.advertise_session_id = variables.Bool("transfer.advertisesid").value_or(false);
  return settings;
}

FsckRules FsckRulesOf(const RepositorySettings& settings) {
  return {.fsck_objects = settings.receive_fsck_objects ? settings.receive_fsck_objects
                                                        : settings.transfer_fsck_objects,
          .changes = settings.fsck};
}

}  // namespace quorate::git
