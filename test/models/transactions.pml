// Transactions on top of Raft: verification against uncommitted entries, the term fence, and resending.
//
// Three pushes race for one reference, which begins at commit 0:
//
//   OURS    0 -> 1   goes through a CommitRouter, whose attempts may be delayed, lost or left unanswered
//   RIVAL   0 -> 1
//   REWIND  1 -> 0   makes OURS acceptable again after it was committed or refused
//
// Raft is reduced to its guarantees, so the number of voters does not matter. A new leader has all committed entries
// and any part of an uncommitted tail. Only the newest leader commits. A deposed one goes on verifying until it notices.
//
// With APART=1, OURS moves a reference of its own.
//
// case race: TERMS=3 APART=0
// case apart: TERMS=2 APART=1
//
// property OneWinner: each committed push finds the reference at the commit that it expected
// property NoFalseConflict: pushes to different references do not conflict, nor does a repeat with its first attempt
// property AtMostOnce: no push is committed twice
// property AcknowledgedIsCommitted: the client gets "ok" only for a committed push
// property RefusedHasNoEffect: a refused push is never committed, not even later
// property RefusalHasAReason: a push without --atomic loses only if the reference had another committed value while it ran
//
// safeguard WINDOW_HAS_PROPOSALS: an entry enters the conflict window when it is appended
//   without: OneWinner
//   test: test/scenarios/pipelining.txt
// safeguard WINDOW_HAS_OTHERS: so does an entry of another leader, when it is committed
//   without: OneWinner
//   test: test/scenarios/leader_change_keeps_conflicts.txt
// safeguard WINDOW_DROPS_LOST: uncommitted entries leave the window with the leadership
//   without: OneWinner
//   test: test/scenarios/leadership_lost_and_entry_lost.txt
// safeguard WINDOW_HAS_FLOOR: a snapshot from before the window is too old
//   without: OneWinner
//   test: TransactionManagerTest.ASnapshotOlderThanTheWindowIsRefusedAndMayRetry
// safeguard WINDOW_HAS_NAMES: only writes of the same reference count
//   without: NoFalseConflict
//   in: apart
//   test: test/scenarios/refs_that_differ_never_conflict.txt
// safeguard TERM_FENCE: a leader verifies nothing until it has applied its own first entry
//   without: OneWinner
//   test: test/scenarios/commits_wait_for_the_term_fence.txt
// safeguard FINDS_ID: the leader looks for an earlier attempt before it verifies
//   without: AtMostOnce
//   test: test/scenarios/retried_at_another_leader.txt test/scenarios/repeated_while_in_flight.txt
// safeguard ANSWER_AWAITS_COMMIT: the verdict alone is no acknowledgement
//   without: AcknowledgedIsCommitted
//   test: test/scenarios/leadership_lost_and_entry_lost.txt
// safeguard DEPOSED_SAYS_UNKNOWN: a deposed leader does not call its entries refused
//   without: RefusedHasNoEffect
//   test: test/scenarios/leadership_lost_and_entry_kept.txt
// safeguard UNCHANGED_AWAITS_COMMIT: a verdict without an entry waits for the entries that it rests on
//   without: RefusalHasAReason
//   test: test/scenarios/unchanged_waits_for_what_it_saw.txt
// safeguard UNCHANGED_PASSES_BARRIER: and then for a read barrier
//   without: RefusalHasAReason
//   test: TransactionOutcomeTest.ADeposedLeaderConfirmsNoVerdictWithoutAnEntry
// safeguard TOO_OLD_LOOKS_UP: "too old" after a lost attempt makes the router look for that attempt
//   without: RefusedHasNoEffect
//   test: CommitRouterTest.ALostAttemptMayBeOlderThanTheWindow
// safeguard ATTEMPT_NAMES_TERM: an attempt is valid only in the term for which it was sent
//   without: RefusedHasNoEffect
//   test: TransactionOutcomeTest.AnAttemptThatOutlastsItsTermIsNotCommitted
// safeguard DOUBTS_AFTER_DETOUR: a refusal is not final if it may have overtaken a lost attempt through a third node
//   without: RefusedHasNoEffect
//   test: CommitRouterTest.ARefusalPromisesNothingWhileALostAttemptMayStillArrive
// safeguard DOUBTS_AFTER_FETCH: nor if the same leader may still be fetching the pack for a lost attempt
//   without: RefusedHasNoEffect
//   test: CommitRouterTest.ALostAttemptMayStillWaitForItsPack
// safeguard DOUBTS_UNCHANGED: both also apply to the refused references of a push without --atomic
//   without: RefusedHasNoEffect
//   test: CommitRouterTest.NorDoesTheRefusalOfEachReference
//
// witness BuiltOnUncommitted: a push is accepted because of an uncommitted entry
// witness LostToUncommitted: a push with --atomic is refused because of one
//   in: race
// witness DeposedLeaderAppends: a leader appends after the election of its successor
// witness RepeatJoins: a repeat waits for the entry of the first attempt
// witness RepeatFindsEntry: a repeat is acknowledged with the entry of an earlier term
// witness RepeatIsRefused: a refusal is final although an attempt was lost
//   in: race
// witness AllCommitted: all three pushes are committed

#include "check.pml"

#if TERMS > 4
#  error "init needs a Send() for each term"
#endif

#define NODES     2  // Those that ever lead.
#define ATTEMPTS  2
#define LSNS      (TERMS + 4)

#define NO_OP   0
mtype = { REWIND, RIVAL, OURS }  // 3, 2 and 1.
#define REF(push)  (APART && push == OURS)
#define OLD(push)  (push == REWIND -> 1 : 0)
#define NEW(push)  (push == REWIND -> 0 : 1)

#define ENTRY(term, push)  (4 * (term) + (push))
#define PUSH(entry)        ((entry) % 4)
#define TERM(entry)        ((entry) / 4)

mtype = {
  SENT, AWAITS_ENTRY, AWAITS_BARRIER,                                                   // An attempt.
  ACCEPTED, IN_FLIGHT, ALREADY_DONE, TOO_OLD, CONFLICT, UNCHANGED, NOT_DONE, UNKNOWN,  // Verdicts and answers.
  DIRECT, DETOUR, WITH_PACK,                                                            // How attempts travel.
  RUNNING, ACKNOWLEDGED, REFUSED                                                        // What the client knows.
}

// Raft.
byte term = 1, leader_of[TERMS + 1];
byte history[LSNS], committed;
byte values[LSNS];  // After each committed entry, with one bit for each reference.
#define VALUE(push, lsn)  HAS(values[lsn], REF(push))

typedef Node {
  byte leads;            // The term that it believes to lead, or 0.
  byte log[LSNS], last;  // As of its last leadership.
  byte no_op, applied;
  byte window[LSNS], floor
}
Node node[NODES];
#define me  node[n]

// The router of OURS.
typedef Attempt { mtype state; byte for_term, lsn }
Attempt attempt[ATTEMPTS + 1];
byte attempts, awaited;  // The router listens only to the attempt `awaited`.
byte lost_in;            // The term of the last attempt with an unknown outcome, or 0.
byte our_snapshot;
mtype route = DIRECT, client;

// For the properties.
byte appended, done;  // Sets of pushes.
bool had_other_value;

hidden byte verdict, current, found, a;

#define WRITABLE   (me.leads && DEMANDS(TERM_FENCE, me.applied >= me.no_op))
#define IS_HERE(k, s)  (attempt[k].state == s && leader_of[attempt[k].for_term] == n)

// --- The router ---

inline tell_client(outcome) {
  printf("  the client learns: %e\n", outcome);
  client = outcome;
  lost_in = 0;
  had_other_value = false;
  CHECK(AcknowledgedIsCommitted, client != ACKNOWLEDGED || HAS(done, OURS));
  CHECK(RefusedHasNoEffect, client != REFUSED || !HAS(done, OURS))
}

inline forget(k) {
  attempt[k].state = 0; attempt[k].for_term = 0; attempt[k].lsn = 0
}

// code: CommitRouter::MayBeOvertaking()
#define MAY_BE_OVERTAKING (lost_in && (route == DETOUR && ON(DOUBTS_AFTER_DETOUR) || \
                                       route == WITH_PACK && lost_in == attempt[awaited].for_term && ON(DOUBTS_AFTER_FETCH)))

// The leader ends attempt k with `verdict`.
// code: CommitRouter::Ended() TransactionManager::FindForwarded()
inline answer(k) {
  printf("  attempt %d ends: %e\n", k, verdict);
  if
  :: k != awaited
  :: else ->
     if
     :: verdict == NOT_DONE
     :: verdict == UNKNOWN -> lost_in = attempt[k].for_term
     :: else ->
        if
        :: verdict == ACCEPTED -> verdict = ACKNOWLEDGED
        :: verdict == ALREADY_DONE || verdict == TOO_OLD && lost_in && ON(TOO_OLD_LOOKS_UP) ->
           verdict = (HAS(done, OURS) -> ACKNOWLEDGED : REFUSED)  // A linearizable read.
        :: (verdict == CONFLICT || verdict == UNCHANGED && ON(DOUBTS_UNCHANGED)) && MAY_BE_OVERTAKING -> verdict = UNKNOWN
        :: else ->
           CHECK(RefusalHasAReason, verdict != UNCHANGED || had_other_value);
           WITNESS(RepeatIsRefused, lost_in);
           verdict = REFUSED
        fi;
        tell_client(verdict)
     fi;
     awaited = 0
  fi;
  forget(k);
  // States that differ only in what no step reads again become one state.
  WHEN(attempt[1].state != SENT && attempt[2].state != AWAITS_BARRIER, route = DIRECT);
  WHEN(client != RUNNING && !attempt[1].state && !attempt[2].state, attempts = 0; our_snapshot = 0)
}

// The receiving node may lag, so the snapshot is any committed state in which the push is valid.
// code: Push::Stage() CommitRouter::Add()
inline Stage() {
  atomic {
    !client ->
    select(our_snapshot : 0 .. committed);
    WHEN(VALUE(OURS, our_snapshot) != OLD(OURS), our_snapshot = 0);
    client = RUNNING;
    had_other_value = VALUE(OURS, committed) != OLD(OURS);
    printf("OURS is staged on snapshot %d\n", our_snapshot)
  }
}

// The router may have missed elections. An attempt at its own node is one that arrives at once.
// code: CommitRouter::StartThere() CommitRouter::StartHere()
inline Send(t) {
  d_step {
    client == RUNNING && !awaited && attempts < ATTEMPTS && lost_in <= t && t <= term ->
    attempts++;
    awaited = attempts;
    attempt[awaited].state = SENT;
    attempt[awaited].for_term = t;
    printf("attempt %d leaves for node %d, the leader of term %d\n", awaited, leader_of[t], t)
  }
}

// The route matters only if the next attempt can overtake this one, so it is chosen here.
// code: GroupLink::Commit()
inline TimeOut(how) {
  d_step {
    awaited && (how == DIRECT || attempt[awaited].state == SENT && attempts < ATTEMPTS) ->
    printf("attempt %d gets no answer: %e\n", awaited, how);
    WHEN(how != DIRECT, route = how);
    lost_in = attempt[awaited].for_term;
    WHEN(attempt[awaited].state != SENT, forget(awaited));
    awaited = 0
  }
}

// code: CommitRouter::Overdue()
inline GiveUp() {
  d_step {
    client == RUNNING && !awaited && attempts == ATTEMPTS ->
    verdict = (lost_in -> UNKNOWN : REFUSED);
    tell_client(verdict)
  }
}

// --- The sequencer of node n ---

// Sets `verdict`, and `found` to the entry of the push. It reads only the window and the value that the push brought along.
// code: Sequencer::Process() Sequencer::CheckAdmission() Verification::FindValueConflict() Sequencer::Append()
inline verify_and_append(push, snapshot) {
  current = VALUE(push, snapshot);
  found = 0;
  for (i : me.floor + 1 .. LSNS - 1) {
    j = me.window[i];
    WHEN(j != NO_OP && i > snapshot && DEMANDS(WINDOW_HAS_NAMES, REF(j) == REF(push)), current = NEW(j));
    WHEN(j == push && ON(FINDS_ID), found = i)
  }
  if
  :: found > me.applied -> verdict = IN_FLIGHT
  :: else ->
     verdict = (snapshot < me.floor && ON(WINDOW_HAS_FLOOR) -> TOO_OLD :
               (found -> ALREADY_DONE :
               (current != OLD(push) -> CONFLICT : ACCEPTED)))
  fi;
  printf("node %d verifies %e from snapshot %d: %e\n", n, push, snapshot, verdict);
  CHECK(NoFalseConflict, !(APART && push == OURS && verdict == CONFLICT));
  if
  :: verdict == ACCEPTED ->
     me.last++;
     found = me.last;
     me.log[found] = ENTRY(me.leads, push);
     WHEN(ON(WINDOW_HAS_PROPOSALS), me.window[found] = push);
     WITNESS(BuiltOnUncommitted, push == REWIND && !done);
     WITNESS(DeposedLeaderAppends, me.leads < term)
  :: else
  fi
}

// code: Sequencer::Submit()
inline Compete(push) {
  atomic {
    WRITABLE && !HAS(appended, push) ->
    select(choice : 0 .. committed);
    d_step {
      verify_and_append(push, choice);
      WHEN(verdict == ACCEPTED, appended = appended | BIT(push));
      choice = 0
    }
  }
}

// Only the final verdict depends on --atomic, so that is chosen here.
// code: TransactionManager::FetchAndSubmit() Sequencer::Join() Sequencer::FinishUnchanged()
inline Receive(k, is_atomic) {
  d_step {
    IS_HERE(k, SENT) && (WRITABLE || !me.leads) ->
    printf("attempt %d reaches node %d\n", k, n);
    // One connection delivers its calls in order or never.
    for (a : 1 .. k - 1) { WHEN(route == DIRECT && IS_HERE(a, SENT), forget(a)) }
    if
    :: me.leads && DEMANDS(ATTEMPT_NAMES_TERM, attempt[k].for_term == me.leads) -> verify_and_append(OURS, our_snapshot)
    :: else -> verdict = NOT_DONE
    fi;
    if
    :: k == awaited && (verdict == IN_FLIGHT || verdict == ACCEPTED && ON(ANSWER_AWAITS_COMMIT)) ->
       WITNESS(RepeatJoins, verdict == IN_FLIGHT);
       attempt[k].state = AWAITS_ENTRY;
       attempt[k].lsn = found
    :: k == awaited && verdict == CONFLICT && !is_atomic ->
       attempt[k].state = AWAITS_BARRIER;
       attempt[k].lsn = me.last
    :: else ->
       WITNESS(LostToUncommitted, k == awaited && verdict == CONFLICT && !done);
       WITNESS(RepeatFindsEntry, k == awaited && verdict == ALREADY_DONE && found < me.no_op);
       answer(k)
    fi
  }
}

// A deposed leader may complete a barrier that began before the election. This step then stands for its beginning.
// code: UnchangedCommits::Advance()
inline ConfirmUnchanged() {
  d_step {
    IS_HERE(awaited, AWAITS_BARRIER) &&
    DEMANDS(UNCHANGED_AWAITS_COMMIT, me.applied >= attempt[awaited].lsn) &&
    DEMANDS(UNCHANGED_PASSES_BARRIER, me.leads == term) ->
    a = awaited;
    verdict = UNCHANGED;
    answer(a)
  }
}

// A follower applies too. Here it does so after its election, which its window cannot tell apart.
// code: Sequencer::Committed() Proposals::Acknowledge() Sequencer::OnApplied()
inline Apply() {
  d_step {
    me.leads && me.applied < committed && me.log[me.applied + 1] == history[me.applied + 1] ->
    me.applied++;
    printf("node %d applies entry %d\n", n, me.applied);
    j = history[me.applied];
    WHEN(PUSH(j) != NO_OP && (TERM(j) == me.leads || ON(WINDOW_HAS_OTHERS)), me.window[me.applied] = PUSH(j));
    a = awaited;
    WHEN(IS_HERE(a, AWAITS_ENTRY) && attempt[a].lsn == me.applied, verdict = ACCEPTED; answer(a))
  }
}

// A restart has the same effect on the window.
// code: Sequencer::Trim() ReadWindow()
inline Trim() {
  d_step {
    WRITABLE && me.floor < me.applied ->
    me.floor++;
    me.window[me.floor] = NO_OP;
    printf("node %d trims its window up to %d\n", n, me.floor)
  }
}

// No step reads the state of a follower after the last election.
inline clear_node(x) {
  for (i : 1 .. LSNS - 1) { node[x].log[i] = 0; node[x].window[i] = 0 }
  node[x].last = 0; node[x].applied = 0; node[x].floor = 0
}

// If another entry is committed in the place of its first proposal, the leader knows that all its proposals are lost.
// code: Sequencer::Following() Proposals::LeaveAllUnknown() Proposals::LoseAll()
inline StepDown() {
  d_step {
    me.leads ->
    printf("node %d stops leading\n", n);
    me.leads = 0;
    me.no_op = 0;
    for (i : me.applied + 1 .. LSNS - 1) { WHEN(ON(WINDOW_DROPS_LOST), me.window[i] = NO_OP) }
    a = awaited;
    j = me.applied < committed && me.log[me.applied + 1] != history[me.applied + 1];
    verdict = (attempt[a].state == AWAITS_ENTRY && !j && ON(DEPOSED_SAYS_UNKNOWN) -> UNKNOWN : NOT_DONE);
    WHEN(IS_HERE(a, AWAITS_ENTRY) || IS_HERE(a, AWAITS_BARRIER), answer(a));
    WHEN(term == TERMS, clear_node(n))
  }
}

// --- Raft ---

// Node n wins with a prefix of the log that node `from` wrote as a leader.
// code: Replica::NoteRole() Sequencer::Leading()
inline Elect(from) {
  atomic {
    !me.leads && term < TERMS && node[from].log[committed] == history[committed] ->
    select(choice : committed .. node[from].last);
    d_step {
      term++;
      leader_of[term] = n;
      me.leads = term;
      for (i : 1 .. LSNS - 1) { me.log[i] = (i <= choice -> node[from].log[i] : 0) }
      me.last = choice + 1;
      me.no_op = me.last;
      me.log[me.no_op] = ENTRY(term, NO_OP);
      printf("node %d leads term %d, with %d entries of node %d\n", n, term, choice, from);
      WHEN(term == TERMS && !node[1 - n].leads, clear_node(1 - n));
      choice = 0
    }
  }
}

// Inherited entries are committed with the no-op. The checks are those for which the applier would fence its replica.
// code: Replica::Deliver() Applier::StageEntry()
inline Commit() {
  d_step {
    me.leads == term && committed < me.last ->
    found = MAX(committed + 1, me.no_op);
    for (i : committed + 1 .. found) {
      history[i] = me.log[i];
      j = PUSH(history[i]);
      printf("entry %d of term %d is committed\n", i, TERM(history[i]));
      values[i] = (j == NO_OP -> values[i - 1] : values[i - 1] & ~BIT(REF(j)) | NEW(j) << REF(j));
      CHECK(OneWinner, j == NO_OP || VALUE(j, i - 1) == OLD(j));
      CHECK(AtMostOnce, !HAS(done, j));
      CHECK(RefusedHasNoEffect, j != OURS || client != REFUSED);
      WHEN(j != NO_OP, done = done | BIT(j));
      WHEN(client == RUNNING && VALUE(OURS, i) != OLD(OURS), had_other_value = true)
    }
    committed = found;
    WITNESS(AllCommitted, done == (BIT(OURS) | BIT(RIVAL) | BIT(REWIND)))
  }
}

proctype Replica(byte n) {
  byte choice;
  do
  :: Elect(0) :: Elect(1) :: Commit() :: StepDown()
  :: Compete(RIVAL) :: Compete(REWIND)
  :: Receive(1, true) :: Receive(1, false) :: Receive(2, true) :: Receive(2, false)
  :: Apply() :: ConfirmUnchanged() :: Trim()
  od
}

init {
  atomic { read_switches(); node[0].leads = 1; run Replica(0); run Replica(1) }
  do
  :: Stage() :: Send(1) :: Send(2) :: Send(3) :: Send(4) :: GiveUp()
  :: TimeOut(DIRECT) :: TimeOut(DETOUR) :: TimeOut(WITH_PACK)
  od
}
