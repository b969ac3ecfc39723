// Turns the arguments of `repo import` into the list of repositories, with their names on the server.
// It reads folders and the list, and calls no URL.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/import/address.h"

namespace quorate::cli {

struct ImportTask {
  SourceAddress source;
  std::string name;
  std::string present_name{};  // Empty unless `name` is known to be a former one.
  std::string error{};         // Why this one cannot be imported.
};

// A URL or a repository gives one task. `as` is its name, or a prefix if it is empty or ends with a slash.
// Another folder gives a task for each repository below it, and `as` is a prefix.
std::vector<ImportTask> TasksOfSource(std::string_view source, std::string_view as);

// `list` has lines SOURCE<tab>NAME, which mean the same. `prefix` goes before each name.
Result<std::vector<ImportTask>> TasksOfList(std::string_view list, std::string_view prefix);

// Gives an error to the tasks whose names are invalid, or lead to one repository.
void CheckTaskNames(std::vector<ImportTask>& tasks);

}  // namespace quorate::cli
