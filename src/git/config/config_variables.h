// Which variables of git-config(1) a repository on this server can have, and with which values.
//
// An accepted variable has Git's meaning. Every other variable that Git knows is refused, with the
// reason. Sections that Git does not know are free: their variables are stored for other programs.
// Pure, except CheckConfigPatterns(); the table is in config_variables.cc.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::git {

// Whether a variable may be set to these values. `name` is canonical. The message of
// kInvalidArgument is for the user who typed the value. An empty list removes the variable. That is
// always possible, because the state may have variables that are unknown.
Status CheckConfigValues(std::string_view name, const std::vector<std::string>& values);

// After CheckConfigValues(): whether the patterns of a rule compile within their limits of time and
// memory. Other variables always pass. Blocks, for seconds at worst.
Status CheckConfigPatterns(std::string_view name, const std::vector<std::string>& values);

// Returns the value that `git upload-pack` gets, in Git's simplest spelling: "true" or "false", a
// decimal number, a reference. Returns nullopt if it does not read the variable, or if the variable
// could make it run a program, open a file or reach another host. Also if the value has the wrong
// type, because Git would exit on it. The state may have values that were never checked.
std::optional<std::string> ValueForUploadPack(std::string_view name, const std::string& value);

// Whether scripts see the variable: Git does not know its section, so it only stores it for other programs.
bool IsForOtherPrograms(std::string_view name);

}  // namespace quorate::git
