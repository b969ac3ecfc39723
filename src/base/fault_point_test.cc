#include "base/fault_point.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace quorate {
namespace {

class FaultPointTest : public testing::Test {
 protected:
  void TearDown() override { ASSERT_TRUE(ArmFaultPoints("")); }
};

TEST_F(FaultPointTest, DisarmedPointsPass) {
  EXPECT_TRUE(QUORATE_FAULT_STATUS("a"));
}

TEST_F(FaultPointTest, FailsOnTheNamedPassageOnly) {
  ASSERT_TRUE(ArmFaultPoints("a=fail@2"));

  EXPECT_TRUE(QUORATE_FAULT_STATUS("a"));
  EXPECT_FALSE(QUORATE_FAULT_STATUS("a"));
  EXPECT_TRUE(QUORATE_FAULT_STATUS("a"));
  EXPECT_TRUE(QUORATE_FAULT_STATUS("b"));
  EXPECT_EQ(FaultPointPassages("a"), 3);
}

TEST_F(FaultPointTest, ActsForEverySubject) {
  ASSERT_TRUE(ArmFaultPoints("a=fail@2"));

  EXPECT_TRUE(QUORATE_FAULT_STATUS("a:7"));
  EXPECT_FALSE(QUORATE_FAULT_STATUS("a:8"));
  EXPECT_EQ(FaultPointPassages("a"), 2);
}

TEST_F(FaultPointTest, AFileFailsAndCountsThePassagesOfItsSubject) {
  const std::string name = "quorate-fault:" + std::to_string(::getpid());
  const std::string path = testing::TempDir() + name;
  ASSERT_TRUE(ArmFaultPoints("quorate-fault=files:" + testing::TempDir()));
  std::ofstream(path).close();

  EXPECT_FALSE(QUORATE_FAULT_STATUS(name));
  EXPECT_FALSE(QUORATE_FAULT_STATUS(name));
  EXPECT_TRUE(QUORATE_FAULT_STATUS("quorate-fault:other"));
  EXPECT_EQ(std::filesystem::file_size(path), 2U);
  std::filesystem::remove(path);
  EXPECT_TRUE(QUORATE_FAULT_STATUS(name));
}

TEST_F(FaultPointTest, RefusesWhatItCannotRead) {
  EXPECT_EQ(ArmFaultPoints("a").error().message(), "fault 'a' is not NAME=ACTION");
  EXPECT_EQ(ArmFaultPoints("a=explode").error().message(),
            "fault action 'explode' is not crash, fail, delay:MS or files:FOLDER");
  EXPECT_FALSE(ArmFaultPoints("a=fail@x"));
}

TEST_F(FaultPointTest, CrashKillsTheProcess) {
  ASSERT_TRUE(ArmFaultPoints("a=crash"));

  EXPECT_EXIT(QUORATE_FAULT("a"), testing::KilledBySignal(SIGKILL), "");
}

}  // namespace
}  // namespace quorate
