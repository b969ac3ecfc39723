// The stored form of the rules of a prefix (prefix_rules.h).
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "git/config/repository_config.h"

namespace quorate::access {

// A record that cannot be read becomes a rule that forbids every push.
std::vector<git::ConfigEntry> DecodeRuleVariables(std::string_view bytes);
// Leaves out the variables without values. The result is empty if none remains.
std::string EncodeRuleVariables(const std::map<std::string, std::vector<std::string>>& variables);

}  // namespace quorate::access
