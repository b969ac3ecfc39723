// A pack beside the log, against truncation, cleaning, repacking and power loss.
//
// The model follows one pack on one replica. If every replica has the pack for as long as its log needs it, then the
// majority that commits an entry has its pack too, with any number of voters. The rest of the group appears only as
// entries that arrive, replace the tail of the log, or turn out to be committed.
//
// Files are named by their digest, so a client that pushes again brings the same file. USERS threads handle it at a
// time, again and again, each in one of four roles:
//
//   PUSHED      a client has pushed it to this node
//   FORWARDED   another node has sent this leader a transaction that names it
//   REPLICATED  the leader has sent this follower an entry that names it
//   OFFERED     another node copies it here ahead of its transaction
//
// case replica: ENTRIES=2 USERS=2
//
// property EntryHasItsPack: apply and redo find the pack of each stored entry, also after a power loss
// property ObjectsStay: the objects of an applied entry are readable
//
// safeguard PACK_BEFORE_ENTRY: a replica stores no entry whose pack it lacks
//   without: EntryHasItsPack
//   test: ClusterTest.AFollowerFetchesAPackBeforeItStoresTheEntry
// safeguard PLACING_SYNCS: the thread that brings the pack syncs it and its name
//   without: EntryHasItsPack
//   test: ObjectStoreCrashTest.WhatTheLogNamesIsThereAndNothingElse
// safeguard FINDING_SYNCS: a thread that finds the pack while another one places it syncs the name too
//   without: EntryHasItsPack
//   test: SidePacksTest.ACopyCountsOnlyOnceItsNameIsDurable
// safeguard REFUSAL_SPARES_OTHERS: a refused push leaves the file to other pushes and entries
//   without: EntryHasItsPack
//   test: StagedPacksTest.DiscardingNeverTakesWhatAnotherPushBrought test/scenarios/packs_wait_for_the_disk.txt
// safeguard LEADER_HOLDS: the leader holds the pack of a forwarded transaction until it answers
//   without: EntryHasItsPack
//   test: SidePacksTest.AHeldCopyIsNotTakenForRefused
// safeguard SWEEP_SPARES_ENTRIES: the sweep of refused packs leaves those of unapplied entries
//   without: EntryHasItsPack
//   test: SidePacksTest.ThePackOfAnUnappliedEntryIsNotTakenForRefused
// safeguard REPACK_SPARES_ENTRIES: a repack leaves the packs that apply or redo may need
//   without: EntryHasItsPack
//   test: RepackTest.APackThatTheLogMayInstallAgainStays SidePacksTest.AnInstalledPackStaysForALaterEntryThatNamesIt
// safeguard REPACK_SPARES_HELD: and those that a push holds
//   without: EntryHasItsPack
//   test: SidePacksTest.AnInstalledPackStaysForAPushThatHasNoEntryYet
// safeguard REPACK_SYNCS_RECORD: it first syncs the record of durable objects
//   without: EntryHasItsPack
//   test: TransactionManagerTest.TheRecordThatARepackReliesOnSurvivesAPowerCut
// safeguard START_SPARES_ENTRIES: a start removes only the staged packs that no entry names
//   without: EntryHasItsPack
//   test: TransactionManagerTest.PacksBesideTheLogAreNamedAtOpen
// safeguard COMPACTION_AWAITS_SYNC: the log keeps its entries until their objects are durable
//   without: ObjectsStay
//   test: TransactionManagerTest.SyncedObjectsLetTheLogGo test/scenarios/crash_loses_objects_only.txt
//
// witness TailReplaced: another leader replaces an entry that names the pack
// witness Swept: the pack of a refused push is removed
// witness InstalledTwice: a second entry finds the pack installed
// witness InstalledAfterRepack: a second entry brings the pack back after a repack has removed it
// witness Redone: a start moves the pack into place again
// witness Compacted: the log drops all its entries

#include "check.pml"

#if ENTRIES > 3
#  error "each entry needs a Begin() and a StoreOther()"
#endif

// The file in staged/ and in objects/pack/. A rename is atomic, but a power loss may undo it.
#define ABSENT    0
#define UNSYNCED  1
#define SYNCED    2
byte staged, installed;
bool may_move_back;
bool joined;  // A repack has written the objects to another, durable pack.

// The log is durable, because nothing is promised for an entry until then.
byte last, naming;  // `naming` is the set of entries that name the pack.
byte committed;

// Records that are written without a sync. A power loss keeps a prefix of the writes.
typedef Records { byte applied, durable, compacted }
Records mem, disk;

// StagedPacks
byte holders, placing, named_by;
bool named, old;

// Repacker
bool pinned, joining, retired;
byte pinned_by;

mtype = { PUSHED, FORWARDED, REPLICATED, OFFERED, LOOKING, COPYING, PLACED, READY, APPENDED }
typedef User { mtype role, step; byte entry }
User user[USERS];
#define me  user[u]

#define UP_TO(lsn)  (BIT(lsn + 1) - 1)
#define HOLDS       (me.role == PUSHED || me.role == FORWARDED && ON(LEADER_HOLDS))

inline assign(to, from) { to.applied = from.applied; to.durable = from.durable; to.compacted = from.compacted }

// code: StagedPacks::Keep()
inline keep(lsn) { named = true; old = false; named_by = MAX(named_by, lsn) }

// code: StagedPacks::Forget()
inline forget() { named = false; old = false; named_by = 0 }

// code: PackTable::KeepFor()
inline pin(lsn) { pinned = true; pinned_by = MAX(pinned_by, lsn) }

// code: SyncStagedNames()
inline sync_names() { WHEN(staged, staged = SYNCED); WHEN(installed, installed = SYNCED) }

inline check_objects() { CHECK(ObjectsStay, (naming & UP_TO(mem.applied)) == 0 || installed || joined) }

// --- From the arrival of the pack to its entry ---

// code: IndexedPack::Persist() AnswerCommit() Partition::Step() Partition::TakePacks()
inline Begin(as, lsn) {
  d_step {
    !me.role && committed < ENTRIES && (as != REPLICATED || committed < lsn && lsn <= ENTRIES) ->
    printf("thread %d: the pack is %e, for entry %d\n", u, as, lsn);
    me.role = as;
    me.entry = lsn;
    me.step = (as == PUSHED -> COPYING : (ON(PACK_BEFORE_ENTRY) -> LOOKING : READY));
    holders = holders + HOLDS
  }
}

// code: KeepSidePack() HasSidePack()
inline Look() {
  d_step {
    me.step == LOOKING ->
    pin(me.entry);
    if
    :: staged || installed && !retired ->
       printf("thread %d finds the pack\n", u);
       keep(me.entry);
       WHEN(placing && ON(FINDING_SYNCS), sync_names());
       me.step = READY
    :: else -> me.step = COPYING
    fi
  }
}

// code: IndexedPack::MoveToStaged() CopySidePack()
inline Place() {
  d_step {
    me.step == COPYING ->
    printf("thread %d moves its copy to staged/\n", u);
    WHEN(me.role != PUSHED, keep(me.entry));
    placing++;
    staged = MAX(staged, UNSYNCED);
    me.step = PLACED
  }
}

// code: PlaceStaged()
inline SyncName() {
  d_step {
    me.step == PLACED ->
    WHEN(ON(PLACING_SYNCS), printf("thread %d syncs staged/\n", u); sync_names());
    placing--;
    me.step = READY
  }
}

// The synced write makes the earlier records durable too.
inline store(lsn, names_pack) {
  printf("the log ends with a new entry %d; names the pack: %d\n", lsn, names_pack);
  WITNESS(TailReplaced, HAS(naming, lsn));
  naming = naming & UP_TO(lsn - 1) | names_pack << lsn;
  last = lsn;
  assign(disk, mem)
}

// code: Sequencer::Append() ObjectStore::KeepFor()
inline Append() {
  d_step {
    me.step == READY && (me.role == PUSHED || me.role == FORWARDED) && last < ENTRIES ->
    j = last + 1;
    store(j, true);
    keep(j); pin(j); retired = false;
    me.step = APPENDED
  }
}

// code: Replica::Step()
inline Follow() {
  d_step {
    me.step == READY && me.role == REPLICATED && committed < me.entry && me.entry <= last + 1 ->
    store(me.entry, true);
    me.step = APPENDED
  }
}

// An entry without the pack, which may replace the tail.
// code: LogStore::Persist()
inline StoreOther(lsn) {
  d_step { committed < lsn && lsn <= MIN(last + 1, ENTRIES) -> store(lsn, false) }
}

inline end_user(k) { user[k].role = 0; user[k].step = 0; user[k].entry = 0 }

// code: StagedPacks::Leave()
inline Leave() {
  d_step {
    me.step == READY || me.step == APPENDED ->
    printf("thread %d ends\n", u);
    WHEN(HOLDS, holders--);
    WHEN(me.role == PUSHED, keep(0));
    end_user(u)
  }
}

// code: IndexedPack::Discard() StagedPacks::Discard()
inline Refuse() {
  d_step {
    me.role == PUSHED && (me.step == READY || me.step == APPENDED) ->
    printf("thread %d discards its pack\n", u);
    holders--;
    WHEN(DEMANDS(REFUSAL_SPARES_OTHERS, !holders && !named), staged = ABSENT);
    end_user(u)
  }
}

// --- Apply, sync and compaction ---

// code: InstallStaged() ObjectStore::Install()
inline install(lsn) {
  CHECK(EntryHasItsPack, staged || installed);
  pin(lsn); retired = false;
  WHEN(!installed, may_move_back = true);
  installed = MAX(installed, staged);
  staged = ABSENT;
  forget()
}

// code: Applier::InstallPacks()
inline Apply() {
  d_step {
    mem.applied < last ->
    mem.applied++;
    committed = MAX(committed, mem.applied);
    printf("entry %d is applied\n", mem.applied);
    if
    :: HAS(naming, mem.applied) ->
       WITNESS(InstalledTwice, !staged && naming & UP_TO(mem.applied - 1));
       WITNESS(InstalledAfterRepack, !installed && joined);
       install(mem.applied)
    :: else
    fi
  }
}

// pruning.pml has this in several steps.
// code: ObjectSyncer::Sync() TransactionManager::ObjectsDurable()
inline SyncObjects() {
  d_step {
    mem.durable < mem.applied ->
    printf("the objects are durable up to %d\n", mem.applied);
    sync_names();
    may_move_back = false;
    mem.durable = mem.applied
  }
}

// code: TransactionManager::CompactTo()
inline Compact() {
  d_step {
    mem.compacted < (ON(COMPACTION_AWAITS_SYNC) -> mem.durable : mem.applied) ->
    mem.compacted++;
    printf("the log drops entry %d\n", mem.compacted);
    WITNESS(Compacted, mem.compacted == ENTRIES)
  }
}

// A synced write of any partition does that.
// code: LogStore::Persist()
inline SyncRecords() {
  d_step { printf("the records reach the disk\n"); assign(disk, mem) }
}

// --- Housekeeping ---

// Each purge sweeps too, so the model assumes no pause between two sweeps.
// code: Partition::DropRefusedPacks() Partition::EraseRemoved() StagedPacks::ForgetOld()
inline Sweep() {
  d_step {
    named ->
    printf("refused packs are swept\n");
    if
    :: old && !holders && DEMANDS(SWEEP_SPARES_ENTRIES, named_by <= mem.applied) ->
       WITNESS(Swept, staged);
       staged = ABSENT;
       forget()
    :: else -> old = true
    fi
  }
}

// A replica with other members also waits for compaction, so that they can still fetch the pack.
// code: Partition::RepackObjects() PackTable::EraseNamedByLog() Repacker::RepackPacks()
inline BeginRepack() {
  d_step {
    !joining ->
    printf("a repack begins\n");
    WHEN(ON(REPACK_SYNCS_RECORD), assign(disk, mem));
    WHEN(DEMANDS(REPACK_SPARES_ENTRIES, pinned_by <= mem.durable), pinned = false; pinned_by = 0);
    WHEN(installed && !retired && !pinned, joining = true; joined = true)
  }
}

// code: PackTable::Retire()
inline Retire() {
  d_step {
    joining ->
    joining = false;
    retired = !pinned && DEMANDS(REPACK_SPARES_HELD, !holders);
    printf("the repack ends; retires the pack: %d\n", retired)
  }
}

// code: PackTable::RemoveRetired()
inline RemoveRetired() {
  d_step {
    retired ->
    printf("the retired pack is removed\n");
    retired = false; installed = ABSENT; may_move_back = false;
    check_objects()
  }
}

// --- Crashes ---

// code: RedoObjects() ObjectStore::DropStagedExcept()
inline Restart(loses_names) {
  d_step {
    printf("the node restarts with %d entries applied; loses unsynced names: %d\n", disk.applied, loses_names);
    if
    :: loses_names ->
       WHEN(may_move_back, staged = MAX(staged, installed); installed = ABSENT; may_move_back = false);
       WHEN(staged == UNSYNCED, staged = ABSENT);
       WHEN(installed == UNSYNCED, installed = ABSENT)
    :: else
    fi;
    assign(mem, disk);
    for (i : 0 .. USERS - 1) { end_user(i) }
    holders = 0; placing = 0; forget();
    pinned = false; pinned_by = 0; joining = false; retired = false;

    for (i : MAX(mem.durable, mem.compacted) + 1 .. last) {
      if
      :: HAS(naming, i) && i <= mem.applied -> WITNESS(Redone, !installed); install(i)
      :: HAS(naming, i) && i > mem.applied -> pin(i); WHEN(staged && ON(START_SPARES_ENTRIES), keep(i))
      :: else
      fi
    }
    WHEN(!named, staged = ABSENT);
    check_objects()
  }
}

proctype Thread(byte u) {
  do
  :: Begin(PUSHED, 0) :: Begin(FORWARDED, 0) :: Begin(OFFERED, 0)
  :: Begin(REPLICATED, 1) :: Begin(REPLICATED, 2) :: Begin(REPLICATED, 3)
  :: Look() :: Place() :: SyncName() :: Append() :: Follow() :: Leave() :: Refuse()
  od
}

init {
  byte u;
  atomic { read_switches(); for (u : 0 .. USERS - 1) { run Thread(u) } }
  do
  :: StoreOther(1) :: StoreOther(2) :: StoreOther(3)
  :: Apply() :: SyncObjects() :: Compact() :: SyncRecords()
  :: Sweep() :: BeginRepack() :: Retire() :: RemoveRetired()
  :: Restart(false) :: Restart(true)
  od
}
