// The fuzz must go red when a rule of the ready loop is broken, or it proves nothing. Each test
// breaks one rule and wants the checker to notice, with the right words, within so many seeds.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>

#include "consensus/testing/fuzz_world.h"

namespace quorate::consensus::testing {
namespace {

using ::testing::AnyOf;
using ::testing::HasSubstr;

// The violation that the first bad seed of [options.seed, options.seed + seeds) shows.
std::string FirstViolation(FuzzOptions options, std::uint64_t seeds) {
  for (const std::uint64_t end = options.seed + seeds; options.seed < end; ++options.seed) {
    const FuzzReport report = RunFuzz(options);
    if (report.violation) {
      std::printf("  seed %d: %s\n", static_cast<int>(options.seed), report.violation->c_str());
      return *report.violation;
    }
  }
  return "";
}

TEST(InjectedBugsFuzz, BatchAppendLosesAcknowledgedEntries) {
  FuzzOptions options;
  options.injected_bugs.engine.batch_append = true;
  EXPECT_THAT(FirstViolation(options, 20), AnyOf(HasSubstr("fenced"), HasSubstr("acknowledged")));
}

TEST(InjectedBugsFuzz, BootstrapAtZero) {
  FuzzOptions options{.replicas = 5, .chaos_turns = 1500};
  options.injected_bugs.bootstrap_at_zero = true;
  EXPECT_THAT(FirstViolation(options, 10), HasSubstr("configuration"));
}

TEST(InjectedBugsFuzz, MessagesSentBeforePersist) {
  FuzzOptions options;
  options.injected_bugs.host.send_before_persist = true;
  EXPECT_THAT(FirstViolation(options, 10), AnyOf(HasSubstr("fenced"), HasSubstr("leaders")));
}

TEST(InjectedBugsFuzz, HardStateOutsideTheEntryBatch) {
  FuzzOptions options;
  options.injected_bugs.host.hard_state_apart = true;
  EXPECT_THAT(FirstViolation(options, 20), HasSubstr("hs.commit"));
}

TEST(InjectedBugsFuzz, SyncSkipped) {
  FuzzOptions options;
  options.injected_bugs.host.skip_sync = true;
  EXPECT_THAT(FirstViolation(options, 10), AnyOf(HasSubstr("fenced"), HasSubstr("acknowledged")));
}

// Rare in short runs: a checkpoint must get lost in the last term before the healing. About one
// seed in eleven shows it, none below 45; hence the window.
TEST(InjectedBugsFuzz, CheckpointsNotReported) {
  FuzzOptions options{.seed = 41};
  options.injected_bugs.snapshots_not_reported = true;
  EXPECT_THAT(FirstViolation(options, 60), HasSubstr("after healing"));
}

TEST(InjectedBugsFuzz, ReadContextUsedTwice) {
  FuzzOptions options;
  options.injected_bugs.same_read_context = true;
  EXPECT_THAT(FirstViolation(options, 10), HasSubstr("stale read"));
}

}  // namespace
}  // namespace quorate::consensus::testing
