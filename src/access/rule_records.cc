#include "access/rule_records.h"

#include "proto/access.pb.h"

namespace quorate::access {

std::vector<git::ConfigEntry> DecodeRuleVariables(std::string_view bytes) {
  proto::PrefixRules record;
  if (!record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return {{.name = "protect.refs/*.push", .values = {"nobody"}}};
  }
  std::vector<git::ConfigEntry> variables;
  for (const proto::PrefixRules::Variable& one : record.variables()) {
    variables.push_back({.name = one.name(), .values = {one.values().begin(), one.values().end()}});
  }
  return variables;
}

std::string EncodeRuleVariables(const std::map<std::string, std::vector<std::string>>& variables) {
  proto::PrefixRules record;
  for (const auto& [name, values] : variables) {
    if (!values.empty()) {
      proto::PrefixRules::Variable& one = *record.add_variables();
      one.set_name(name);
      one.mutable_values()->Assign(values.begin(), values.end());
    }
  }
  return record.SerializeAsString();
}

}  // namespace quorate::access
