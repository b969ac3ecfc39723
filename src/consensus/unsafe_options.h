// Engine settings that break its promises, for the tests that show how (base/injected_bug.h).
#pragma once

namespace quorate::consensus {

struct UnsafeOptions {
#ifndef QUORATE_NO_INJECTED_BUGS
  bool no_pre_vote = false;
  bool no_check_quorum = false;
  bool batch_append = false;  // A follower acknowledges entries that it lacks.
  bool lease_read = false;    // Stale reads while ticks stall.
  bool trust_any_follower =
      false;  // A leader takes a follower's question for a majority, also among five.
  bool allow_remove_leader = false;  // Our guards against a leader that removes itself are off.
#endif
};

}  // namespace quorate::consensus
