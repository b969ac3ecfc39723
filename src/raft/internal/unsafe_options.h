// Ways to run the ready loop wrongly, for the tests that show that they are noticed
// (base/injected_bug.h).
#pragma once

#include "consensus/message.h"
#include "consensus/unsafe_options.h"

namespace quorate::raft::internal {

struct UnsafeOptions {
#ifndef QUORATE_NO_INJECTED_BUGS
  bool send_before_persist = false;  // Messages leave before the data that they promise is on disk.
  bool report_before_persist = false;  // The engine gets reports of writes that have only begun.
  bool split_hard_state = false;    // Term and vote are written apart from the entries, unsynced.
  bool skip_sync = false;           // No write is synced.
  bool lead_without_fence = false;  // Accepts entries before the first of its term is committed.
  bool deliver_again = false;       // A start delivers entries that the state machine has applied.
  bool compact_past_members = false;  // Drops entries that a member still needs.
  bool answer_reads_locally = false;  // A read barrier is the own commit, unasked.
  bool trust_any_answer = false;  // Takes its own entry for the one that a leader has committed.
  bool repeat_read_contexts = false;     // All questions of one life look the same.
  bool answer_later_reads = false;       // An answer also serves the reads of later questions.
  bool drop_late_read_answers = false;   // Only the answer to the newest question counts.
  bool acknowledge_before_sync = false;  // Answers to appends pass the sync, too.
  bool vote_before_sync = false;         // So do votes.
  bool answer_behind_syncs = false;      // No message passes a sync.
  bool fixed_timeouts = false;           // The engine gets every tick.

  bool mistakes_questions() const {
    return repeat_read_contexts || answer_later_reads;
  }
  bool sends_early(const consensus::OutgoingMessage& message) const {
    return (acknowledge_before_sync && message.Is(consensus::MessageType::kAppendResponse)) ||
           (vote_before_sync && message.Is(consensus::MessageType::kRequestVoteResponse));
  }
  bool persists_wrongly() const {
    return send_before_persist || report_before_persist || split_hard_state || skip_sync;
  }
#endif

  consensus::UnsafeOptions engine{};
};

}  // namespace quorate::raft::internal
