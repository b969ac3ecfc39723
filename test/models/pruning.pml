// Pruning against concurrent pushes, and the log as the redo log of the object store.
//
// The repository has one reference and, at first, one unreachable object BASE. A push does one of five things:
//
//   POINT   moves the reference to BASE, without a pack
//   BUILD   brings CHILD, which refers to BASE
//   THIN    brings DELTA, which is encoded against BASE but does not refer to it
//   RESEND  brings BASE again
//   DELETE  deletes the reference
//
// One replica plays all parts: it checks pushes, plans removals as the leader, and unpacks each entry from the log as a
// follower. Every appended entry is committed, because transactions.pml covers the others. There is no grace period, as in a purge.
//
// LEFTOVER=1 begins with an earlier removal whose bytes are not erased yet. ALL_PUSHES=0 leaves out POINT and THIN.
//
// case wide: ENTRIES=3 LEFTOVER=1 ALL_PUSHES=1
// case long: ENTRIES=4 LEFTOVER=0 ALL_PUSHES=0
//
// property Closure: the store has the object of the reference, and everything that a stored object refers to
// property EntryUnpacks: apply and redo find the delta base of each pack in the log
//
// safeguard PLAN_WATCHES_PACKS: a plan ends if a pack is installed that needs one of its objects
//   without: Closure
//   test: DropPlanTest.APushThatNeedsAnObjectOfThePlanEndsIt
// safeguard PLAN_WATCHES_REFERENCES: or if a reference has moved to one
//   without: Closure
//   test: PruneTest.AReferenceThatMovesDuringThePlanKeepsItsObjects
// safeguard DROP_CONFLICTS: the removal conflicts with every push after its snapshot
//   without: Closure
//   test: PruneTest.AReferenceThatMovesJustBeforeTheRemovalKeepsItsObjects
// safeguard PUSH_CONFLICTS: a push conflicts with every removal after its snapshot
//   without: Closure
//   test: PruneTest.APushPreparedOnObjectsThatWentIsRefused
// safeguard RECHECKS_LINKS: a pack is checked again if objects were removed since its check began
//   without: Closure
//   test: OvertakenPushTest.ARemovalOfItsParentRefusesIt
// safeguard RECHECKS_BASES: that includes its delta bases
//   without: EntryUnpacks
//   test: DropPlanTest.AThinPackMayNotBuildOnWhatWentSinceItsCheck
// safeguard RECHECKS_AFTER_REDO: a removal that the store knows from before a crash counts as new until it is applied again
//   without: Closure
//   in: long
//   test: OvertakenPushTest.SoDoesARemovalThatIsAppliedAgainAfterACrash
// safeguard PACK_RETURNS_OBJECTS: a removed object exists again when a pack brings it
//   without: Closure
//   test: DropPlanTest.WhatIsPushedAgainIsThereAgain
// safeguard ERASE_AWAITS_SYNC: bytes are erased only when no start can redo an entry from before their removal
//   without: EntryUnpacks
//   test: DropPlanTest.WhatNoTipReachesIsFoundHiddenAndRemoved
// safeguard ERASE_LOOKS_AGAIN: also for a removal that is applied during the repack
//   without: EntryUnpacks
//   test: DropPlanTest.ARepackErasesNothingThatIsDroppedWhileItRuns
// safeguard RECORD_AWAITS_SYNC: objects count as durable only after a sync of the file system
//   without: Closure
//   test: FailedSyncTest.TheProcessEndsAndTheLogStillHasTheObjects
// safeguard RECORD_COVERS_PACK: and only with all entries of their joint pack
//   without: Closure
//   test: TransactionManagerTest.ASyncCallsNoPartOfAPackDurable
// safeguard START_REDOES: a start installs the objects of the later applied entries again
//   without: Closure
//   test: test/scenarios/crash_loses_objects_only.txt
//
// witness Erased: a repack erases the bytes of BASE
// witness Returned: a push brings BASE back after its removal
// witness PlanEnded: a push ends a plan
// witness PushRefused: the second check refuses a pack
// witness RedoneOnRemovedBase: a start unpacks DELTA although BASE is removed
//   in: wide

#include "check.pml"

#if ENTRIES < 3 || ENTRIES > 4
#  error "IN_FILES must list each entry"
#endif

// Objects are bits, so a byte is a set of them.
#define BASE   1
#define CHILD  2
#define DELTA  4
#define OTHER  8
#define WITH_LINKS(set)  ((set) & CHILD -> (set) | BASE : (set))
#define SUBSET(a, b)     (((a) & ~(b)) == 0)

mtype = { POINT, BUILD, THIN, RESEND, DELETE, DROP, CHECKED, BEGUN, PLANNED, STAGED }
#define BRINGS(kind)  (kind == BUILD -> CHILD : (kind == THIN -> DELTA : (kind == RESEND -> BASE : 0)))
#define TARGET(kind)  (kind == POINT -> BASE : BRINGS(kind))

typedef Entry { mtype kind; byte removes, reference }  // `reference` is the value afterwards.
Entry log[ENTRIES + 1];
byte last;
byte installed;  // The objects of an entry are installed before its references are written.
byte fence;      // After a start, the replica leads only when it has applied this entry.

// Records that are written without a sync. The log is compacted up to `durable`.
typedef Records { byte applied, durable }
Records mem, disk;

// Where the bytes of objects are.
byte recent, recent_lsn;   // In memory.
byte flushed[ENTRIES + 1]; // In joint packs, each named after its newest entry.
byte torn;                 // The set of joint packs that a power loss would tear.
byte packed = BASE;        // In packs of housekeeping, which are durable.

// The removed objects, in memory and in the synced file info/dropped.
typedef Dropped { byte objects, newest }
Dropped dropped, dropped_file;

typedef Push { mtype kind, step; byte newest_drop, snapshot }
typedef Plan { mtype step; byte snapshot, objects; bool needed }
typedef Repack { bool runs; byte durable, newest_drop, packs }
Push push;
Plan plan;
Repack repack;
byte syncing;  // The entry up to which the running sync has flushed, or 0.

#define IN_FILES  (packed | flushed[1] | flushed[2] | flushed[3] | flushed[ENTRIES])
#define BYTES     (recent | IN_FILES)
#define READABLE  (BYTES & ~dropped.objects)

inline assign(to, from) { to.applied = from.applied; to.durable = from.durable }
inline end_push()   { push.kind = 0; push.step = 0; push.newest_drop = 0; push.snapshot = 0 }
inline end_plan()   { plan.step = 0; plan.snapshot = 0; plan.objects = 0; plan.needed = false }
inline end_repack() { repack.runs = false; repack.durable = 0; repack.newest_drop = 0; repack.packs = 0 }

// A linearizable read waits for all entries.
inline check_closure() {
  j = READABLE;
  CHECK(Closure, mem.applied < last || SUBSET(WITH_LINKS(log[last].reference | j), j))
}

// code: Sequencer::Append()
inline append(what, removed, target) {
  log[last + 1].kind = what; log[last + 1].removes = removed; log[last + 1].reference = target;
  last++;
  printf("entry %d: %e\n", last, what);
  assign(disk, mem);
  WHEN(last == ENTRIES, end_push(); end_plan(); fence = 0)
}

// --- A push ---

// code: Push::BeginPack() CheckSmallPack()
inline CheckPack(what) {
  d_step {
    !push.step && last < ENTRIES && (ALL_PUSHES || what != POINT && what != THIN) &&
    (what != BUILD && what != THIN || READABLE & BASE) ->
    printf("a push is checked: %e\n", what);
    push.kind = what;
    push.step = CHECKED;
    push.newest_drop = (ON(RECHECKS_AFTER_REDO) -> MIN(dropped.newest, mem.applied) : dropped.newest)
  }
}

// code: Push::Stage() Push::CheckPackAgain() Receiver::CheckAgain()
inline StagePush() {
  d_step {
    push.step == CHECKED ->
    j = push.newest_drop != dropped.newest && (push.kind == BUILD && ON(RECHECKS_LINKS) || push.kind == THIN && ON(RECHECKS_BASES));
    if
    :: (j || push.kind == POINT) && !(READABLE & BASE) -> WITNESS(PushRefused, j); end_push()
    :: else ->
       printf("the push is staged on snapshot %d\n", mem.applied);
       push.step = STAGED; push.snapshot = mem.applied; push.newest_drop = 0
    fi
  }
}

// code: Verification::CheckReads()
inline CommitPush() {
  d_step {
    push.step == STAGED ->
    j = false;
    for (i : push.snapshot + 1 .. last) { j = j || log[i].kind == DROP }
    // A push that moves no reference leaves no entry.
    WHEN(DEMANDS(PUSH_CONFLICTS, !j) && TARGET(push.kind) != log[last].reference, append(push.kind, 0, TARGET(push.kind)));
    end_push()
  }
}

// --- A removal ---

// code: BeginPrune() FindKeptTips()
inline BeginPlan() {
  d_step {
    !plan.step && last < ENTRIES && mem.applied >= fence ->
    printf("pruning reads the reference at %d\n", mem.applied);
    plan.step = BEGUN; plan.snapshot = mem.applied
  }
}

// A purge takes only the unreachable objects among those that it names.
// code: Plan::Make()
inline MakePlan(among) {
  d_step {
    plan.step == BEGUN ->
    plan.step = PLANNED;
    plan.objects = READABLE & (among) & ~WITH_LINKS(log[plan.snapshot].reference);
    printf("pruning plans to remove the set %d\n", plan.objects);
    WHEN(!plan.objects, end_plan())
  }
}

// code: Partition::CommitDrop() IsWanted() Plan::StillHolds()
inline StageDrop() {
  d_step {
    plan.step == PLANNED ->
    j = false;
    for (i : plan.snapshot + 1 .. mem.applied) { j = j || TARGET(log[i].kind) & plan.objects }
    if
    :: DEMANDS(PLAN_WATCHES_PACKS, !plan.needed) && DEMANDS(PLAN_WATCHES_REFERENCES, !j) ->
       printf("the removal is staged on snapshot %d\n", mem.applied);
       plan.step = STAGED; plan.snapshot = mem.applied
    :: else -> WITNESS(PlanEnded, true); end_plan()
    fi
  }
}

// code: Transaction::DeclareRefPrefixRead() Verification::CheckReads()
inline CommitDrop() {
  d_step {
    plan.step == STAGED ->
    j = false;
    for (i : plan.snapshot + 1 .. last) { j = j || log[i].kind != DROP }
    WHEN(DEMANDS(DROP_CONFLICTS, !j), append(DROP, plan.objects, log[last].reference));
    end_plan()
  }
}

// --- Apply and sync ---

// code: InstallInMemory() AddRecent() DropWatch::OnObjects() DroppedObjects::Add()
inline install(lsn) {
  printf("entry %d is installed\n", lsn);
  CHECK(EntryUnpacks, log[lsn].kind != THIN || BYTES & BASE);
  WITNESS(RedoneOnRemovedBase, log[lsn].kind == THIN && dropped.objects & BASE);
  j = BRINGS(log[lsn].kind);
  WITNESS(Returned, j & dropped.objects & BASE && dropped.newest < lsn);
  WHEN(j, recent = recent | j; recent_lsn = lsn);
  WHEN(ON(PACK_RETURNS_OBJECTS), dropped.objects = dropped.objects & ~j);
  WHEN(plan.step == PLANNED && WITH_LINKS(j) & plan.objects, plan.needed = true);
  WHEN(log[lsn].kind == DROP, dropped.objects = dropped.objects | log[lsn].removes; dropped.newest = MAX(dropped.newest, lsn))
}

// code: Applier::InstallPacks()
inline Install() {
  d_step { installed < last -> installed++; install(installed) }
}

// code: Applier::Written()
inline WriteBatch() {
  d_step {
    mem.applied < installed ->
    printf("the entries up to %d are applied\n", installed);
    mem.applied = installed;
    WHEN(mem.applied >= fence, fence = 0);
    check_closure()
  }
}

// code: Flush::Run()
inline flush() {
  WHEN(recent, flushed[recent_lsn] = recent; torn = torn | BIT(recent_lsn); recent = 0; recent_lsn = 0)
}

// code: DroppedObjects::Save() InventoryKeeper::WriteInfoFile()
inline save_dropped() {
  j = (dropped.objects -> dropped.newest : 0);
  WHEN(dropped_file.objects != dropped.objects || dropped_file.newest != j, assign(disk, mem));
  dropped_file.objects = dropped.objects;
  dropped_file.newest = j
}

// code: Partition::FlushObjects() ObjectStore::Flush()
inline BeginSync() {
  d_step {
    !syncing ->
    flush();
    save_dropped();
    syncing = mem.applied;
    for (i : mem.applied + 1 .. ENTRIES) { WHEN(flushed[i], syncing = i) }
    printf("the objects are flushed up to %d\n", syncing);
    WHEN(syncing <= mem.durable, syncing = 0)
  }
}

// code: ObjectSyncer::Sync() TransactionManager::ObjectsDurable()
inline EndSync() {
  d_step {
    syncing ->
    WHEN(ON(RECORD_AWAITS_SYNC), torn = torn & ~(BIT(syncing + 1) - 1));
    WHEN(DEMANDS(RECORD_COVERS_PACK, syncing <= mem.applied), mem.durable = MIN(syncing, mem.applied));
    printf("the objects count as durable up to %d\n", mem.durable);
    syncing = 0
  }
}

// A synced write of any partition does that.
// code: LogStore::Persist()
inline SyncRecords() {
  d_step { printf("the records reach the disk\n"); assign(disk, mem) }
}

// --- Erasing ---

// code: Repacker::IsDropDurable()
#define DROP_IS_DURABLE(lsn)  DEMANDS(ERASE_AWAITS_SYNC, dropped.newest <= lsn)

// code: Repacker::RunSteps() Repacker::FindDropped()
inline BeginRepack() {
  d_step {
    !repack.runs && dropped.objects && DROP_IS_DURABLE(mem.durable) ->
    printf("a repack begins\n");
    assign(disk, mem);
    flush();
    for (i : 1 .. ENTRIES) { WHEN(flushed[i] & dropped.objects, repack.packs = repack.packs | BIT(i)) }
    repack.runs = true; repack.durable = mem.durable; repack.newest_drop = dropped.newest
  }
}

// code: Repacker::RepackPacks() Repacker::NamesWithout() Repacker::ForgetDropped()
inline Erase() {
  d_step {
    repack.runs ->
    if
    :: DEMANDS(ERASE_LOOKS_AGAIN, DROP_IS_DURABLE(repack.durable)) ->
       printf("the repack erases the set %d\n", dropped.objects);
       for (i : 1 .. ENTRIES) { WHEN(HAS(repack.packs, i), packed = packed | flushed[i]; flushed[i] = 0) }
       packed = packed & ~dropped.objects;
       WITNESS(Erased, !(BYTES & BASE));
       WHEN(dropped.newest == repack.newest_drop && !(IN_FILES & dropped.objects), dropped.objects = 0; save_dropped())
    :: else
    fi;
    end_repack();
    check_closure()
  }
}

// --- Crashes ---

// A start cannot tell a power loss from a killed process, so it hides all joint packs beyond the record.
// code: UnsyncedPacks::SetAside() DroppedObjects::Load() RedoObjects()
inline LosePower() {
  d_step {
    printf("the node restarts: applied up to %d, durable up to %d\n", disk.applied, disk.durable);
    assign(mem, disk);
    end_push(); end_plan(); end_repack();
    for (i : 1 .. ENTRIES) { WHEN(i > mem.durable || HAS(torn, i), flushed[i] = 0) }
    recent = 0; recent_lsn = 0; torn = 0; syncing = 0;
    dropped.objects = dropped_file.objects; dropped.newest = dropped_file.newest;
    installed = mem.applied;
    fence = (mem.applied < last && last < ENTRIES -> last : 0);
    for (i : mem.durable + 1 .. mem.applied) { WHEN(ON(START_REDOES), install(i)) }
    check_closure()
  }
}

init {
  read_switches();
  WHEN(LEFTOVER, packed = BASE | OTHER; dropped.objects = OTHER; dropped_file.objects = OTHER);
  do
  :: CheckPack(POINT) :: CheckPack(BUILD) :: CheckPack(THIN) :: CheckPack(RESEND) :: CheckPack(DELETE)
  :: StagePush() :: CommitPush()
  :: BeginPlan() :: MakePlan(BASE | CHILD | DELTA) :: MakePlan(DELTA) :: StageDrop() :: CommitDrop()
  :: Install() :: WriteBatch() :: BeginSync() :: EndSync() :: SyncRecords()
  :: BeginRepack() :: Erase() :: LosePower()
  od
}
