#include "env/posix/resources.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <vector>

namespace quorate::env {
namespace {

bool ListsController(const std::string& list, const std::string& controller) {
  return ("," + list + ",").find("," + controller + ",") != std::string::npos;
}

// The process's cgroup, from lines "ID:CONTROLLERS:PATH". The controller of v2 is "".
std::filesystem::path OwnCgroup(const std::string& root, const std::string& controller) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string id, list, path;
       std::getline(file, id, ':') && std::getline(file, list, ':') && std::getline(file, path);) {
    if (ListsController(list, controller)) {
      return path;
    }
  }
  return {};
}

// The folders of that cgroup and of its ancestors, up to the mount point.
std::vector<std::filesystem::path> CgroupFolders(const std::string& root,
                                                 const std::string& controller) {
  const std::filesystem::path own = OwnCgroup(root, controller);
  std::vector<std::filesystem::path> folders;
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    // ID PARENT DEVICE ROOT MOUNT-POINT OPTIONS [TAG...] - TYPE SOURCE CONTROLLERS
    std::istringstream words(line);
    const std::vector<std::string> fields(std::istream_iterator<std::string>(words), {});
    if (fields.size() < 10 ||
        fields[fields.size() - 3] != (controller.empty() ? "cgroup2" : "cgroup") ||
        (!controller.empty() && !ListsController(fields.back(), controller))) {
      continue;
    }
    // A container may mount only its own part of the hierarchy.
    const std::filesystem::path below = own.lexically_relative(fields[3]);
    if (!below.empty() && *below.begin() != "..") {
      folders.emplace_back(root + fields[4]);
      for (const std::filesystem::path& part : below) {
        folders.push_back(folders.back() / part);
      }
    }
  }
  return folders;
}

// The first two numbers of a file. "max" and missing numbers read as 0.
std::array<std::int64_t, 2> CgroupNumbers(const std::filesystem::path& path) {
  std::array<std::int64_t, 2> numbers{};
  std::ifstream(path) >> numbers[0] >> numbers[1];
  return numbers;
}

void LowerLimit(std::optional<std::uint64_t>& limit, std::int64_t amount, std::int64_t unit = 1) {
  if (amount > 0 && unit > 0) {
    const auto units = static_cast<std::uint64_t>((amount - 1) / unit) + 1;
    limit = std::min(limit.value_or(units), units);
  }
}

}  // namespace

CgroupLimits ReadCgroupLimits(const std::string& root) {
  CgroupLimits limits;
  for (const std::filesystem::path& folder : CgroupFolders(root, "")) {
    const auto [quota, period] = CgroupNumbers(folder / "cpu.max");
    LowerLimit(limits.processors, quota, period);
    LowerLimit(limits.memory_bytes, CgroupNumbers(folder / "memory.max")[0]);
    LowerLimit(limits.memory_bytes, CgroupNumbers(folder / "memory.high")[0]);
  }
  for (const std::filesystem::path& folder : CgroupFolders(root, "cpu")) {
    LowerLimit(limits.processors, CgroupNumbers(folder / "cpu.cfs_quota_us")[0],
               CgroupNumbers(folder / "cpu.cfs_period_us")[0]);
  }
  for (const std::filesystem::path& folder : CgroupFolders(root, "memory")) {
    LowerLimit(limits.memory_bytes, CgroupNumbers(folder / "memory.limit_in_bytes")[0]);
  }
  return limits;
}

int UsableProcessors() {
  static const int processors = [] {
    cpu_set_t allowed;
    const auto machine =
        static_cast<std::uint64_t>(::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                                       ? CPU_COUNT(&allowed)
                                       : std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN)));
    return static_cast<int>(std::min(machine, ReadCgroupLimits("").processors.value_or(machine)));
  }();
  return processors;
}

std::uint64_t UsableMemoryBytes() {
  static const std::uint64_t bytes = [] {
    const std::uint64_t machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                                  static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    return std::min(machine, ReadCgroupLimits("").memory_bytes.value_or(machine));
  }();
  return bytes;
}

}  // namespace quorate::env
