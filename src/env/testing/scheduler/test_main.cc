// The main() of a test program whose threads run in turns, on simulated time (scheduler.h).
//
// The seed, TMPDIR and the selected tests determine the run. ctest starts a process for each test.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <iostream>

#include "base/testing/seeds.h"
#include "env/testing/scheduler/scheduler.h"

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  const std::uint64_t seed = quorate::ChooseSeeds(1, 1).first;
  const quorate::env::DeterministicScheduler* const turns =
      GTEST_FLAG_GET(list_tests) ? nullptr : quorate::env::BeginScheduling(seed);
  if (turns == nullptr) {
    return RUN_ALL_TESTS();
  }
  std::cout << "Time is simulated, with QUORATE_SEED=" << seed
            << " TMPDIR=" << std::filesystem::temp_directory_path().string() << '\n'
            << std::flush;
  const int status = RUN_ALL_TESTS();
  std::cout << "Digest of the schedule: " << turns->digest() << '\n';
  return status;
}
