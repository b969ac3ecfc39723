#include "env/posix/resources.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "env/testing/temporary_folder.h"

namespace quorate::env {
namespace {

CgroupLimits LimitsWithFiles(const std::map<std::string, std::string>& files) {
  const TemporaryFolder root;
  for (const auto& [name, content] : files) {
    const std::filesystem::path path = root.path() + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << content << "\n";
  }
  return ReadCgroupLimits(root.path());
}

TEST(CgroupLimits, TheLowestOfNestedGroupsCounts) {
  const CgroupLimits limits = LimitsWithFiles(
      {{"/proc/self/cgroup", "0::/pods/a:b/c"},
       {"/proc/self/mountinfo", "30 23 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw,nsdelegate"},
       {"/cg/pods/cpu.max", "250000 100000"},
       {"/cg/pods/a:b/cpu.max", "800000 100000"},
       {"/cg/pods/a:b/c/cpu.max", "max 100000"},
       {"/cg/pods/memory.max", "max"},
       {"/cg/pods/a:b/memory.max", "8192"},
       {"/cg/pods/a:b/c/memory.high", "4096"}});
  EXPECT_EQ(limits.processors, 3U);
  EXPECT_EQ(limits.memory_bytes, 4096U);
}

TEST(CgroupLimits, AVersionOneContainerMountsOnlyItsOwnGroup) {
  const CgroupLimits limits = LimitsWithFiles(
      {{"/proc/self/cgroup", "5:cpuset:/\n4:memory:/docker/a/b\n3:cpu,cpuacct:/docker/a\n0::/"},
       {"/proc/self/mountinfo",
        "1 0 0:1 /docker/a /cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
        "2 0 0:2 /docker/a /memory ro - cgroup cgroup rw,memory\n"
        "3 0 0:2 /docker/other /other ro - cgroup cgroup rw,memory"},
       {"/cpu/cpu.cfs_quota_us", "5000"},
       {"/cpu/cpu.cfs_period_us", "100000"},
       {"/memory/memory.limit_in_bytes", "9223372036854771712"},
       {"/memory/b/memory.limit_in_bytes", "8192"},
       {"/other/memory.limit_in_bytes", "1"}});
  EXPECT_EQ(limits.processors, 1U);
  EXPECT_EQ(limits.memory_bytes, 8192U);
}

TEST(CgroupLimits, UnlimitedMalformedAndMissingFilesSetNoLimit) {
  const CgroupLimits limits = LimitsWithFiles(
      {{"/proc/self/cgroup", "1:cpu:/\n0::/"},
       {"/proc/self/mountinfo",
        "short\n1 0 0:1 / /cpu ro - cgroup cgroup rw,cpu\n2 0 0:2 / /cg rw - cgroup2 none rw"},
       {"/cpu/cpu.cfs_quota_us", "-1"},
       {"/cpu/cpu.cfs_period_us", "100000"},
       {"/cg/cpu.max", "100000 0"},
       {"/cg/memory.max", "much"}});
  EXPECT_FALSE(limits.processors);
  EXPECT_FALSE(limits.memory_bytes);
  EXPECT_FALSE(LimitsWithFiles({}).processors);
}

}  // namespace
}  // namespace quorate::env
