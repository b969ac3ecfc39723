// ObjectStore: the objects of one partition, in a directory that stock git can read.
//
// Layout below `root` (DATA/partitions/<id>): objects/ (loose objects and packs, as Git has them),
// incoming/ (quarantines of pushes under way; emptied by Open()), staged/ (side-stored packs,
// synced, that a log entry names or is about to name).
//
// The invariant is the closure rule: an object enters only if everything it refers to directly is
// in the same pack or in the store already. So the check of a push looks at the new pack's direct
// references only, and nothing incomplete can ever become reachable.
//
// The objects of small packs stay in memory until Flush() writes them as one pack: a thousand pushes
// must not become a thousand packs, in which every look-up would have to search. Large packs are
// kept as they are.
//
// Safe from any thread; calls may block on the disk. docs/formats/objects.md.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "env/random.h"
#include "git/object/fsck_levels.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/connectivity.h"
#include "objects/drop_plan.h"
#include "objects/fsck.h"
#include "objects/internal/common/unsafe_options.h"
#include "objects/internal/read/object_head.h"
#include "objects/inventory.h"
#include "objects/lfs_pointers.h"
#include "objects/pack_installer.h"
#include "objects/repack.h"

namespace quorate::objects {

class DamageWatch;
class FetchSource;
class LfsStore;
class QuerySource;
struct ObjectCache;

struct ObjectStoreOptions {
  std::size_t inline_bytes_max = 128 << 10;         // Larger packs are stored beside the log.
  std::uint32_t unpack_objects_max = 100;           // More objects than this stay a pack.
  std::size_t recent_packs_max = 300;               // So many small packs are written as one.
  std::uint64_t pack_bytes_max = 16ULL << 30;       // A larger pack is refused.
  std::uint64_t object_bytes_max = 4ULL << 30;      // A larger declared object is refused.
  std::uint64_t allocation_bytes_max = 4ULL << 30;  // The same if Git must hold it in memory.
  std::vector<git::FsckChange> fsck{};      // Changes of the levels by which pushes are validated.
  std::uint64_t indexed_objects_min = 500;  // With fewer, a store gets no indexes over all packs.
  std::shared_ptr<ObjectCache>
      cache{};  // Shared by the stores of a node. Null: each has a small one.
  internal::UnsafeOptions testing{};
};

// Receives one push's pack, piece by piece, and ends as a QuarantinedPack. One thread at a time;
// calls may block. Destroying it early kills its child and leaves nothing behind.
class PackReceiver {
 public:
  virtual ~PackReceiver() = default;

  // Before the first Write(): the pack may also build on the objects that `find` returns, which the store will have
  // before this pack is installed. The pack may have no delta on them. The receiver then starts no process, and fails
  // with kResourceExhausted where it would need one.
  using FindPending = std::function<const git::Object*(const git::ObjectId& id)>;
  virtual void BuildOn(FindPending find) = 0;

  // The next bytes of the pack. kInvalidArgument: they cannot be a pack, or exceed a limit; the
  // message is fit for `unpack <error>`.
  virtual Status Write(std::string_view bytes) = 0;

  // The pack is complete: checks checksum, deltas, objects and the closure rule.
  //   kInvalidArgument     the pack is malformed, truncated or lacks objects; message as above
  //   kResourceExhausted   a limit is exceeded, or the disk is full
  virtual Result<std::unique_ptr<QuarantinedPack>> Finish() = 0;

  // After Finish(): whether a new value of a ref exists in the pack or in the store, its type, and
  // what an annotated tag finally points at (nothing for other types). kNotFound: no such object.
  struct Target {
    git::ObjectType type;
    std::optional<git::ObjectId> peeled;
  };
  virtual Result<Target> Resolve(const git::ObjectId& id) = 0;

  // After Finish(): whether `ancestor` can be reached from `descendant`, or is it; commits of the
  // pack or of the store. As exact as `git merge-base --is-ancestor`, which it asks when the two
  // are far apart. kNotFound: one of them does not exist, or is not a commit.
  virtual Result<bool> IsAncestor(const git::ObjectId& ancestor,
                                  const git::ObjectId& descendant) = 0;

  // After Finish(): a commit, a tag or a tree of the pack or the store; nothing: there is none.
  virtual Result<std::optional<git::Object>> Find(const git::ObjectId& id) = 0;
  // After Finish(): the type and size of an object of the pack or the store.
  virtual Result<std::optional<internal::ObjectHead>> FindHead(const git::ObjectId& id) = 0;
  // After Finish(): the size of an object that only the pack has; nothing: the store has it.
  virtual Result<std::optional<std::uint64_t>> SizeIfNew(const git::ObjectId& id) = 0;
  // After Finish() and before the pack is persisted: calls `visit` for each object of the pack, until it fails.
  using OnObject =
      std::function<Status(const git::ObjectId& id, git::ObjectType type, std::uint64_t size)>;
  virtual Status ForEachObject(const OnObject& visit) = 0;
  // The same for its LFS pointers. It reads only blobs of their size, and starts no process.
  virtual Status ForEachLfsPointer(const OnLfsPointerBlob& visit) = 0;

  // After Finish() and before the pack is persisted: a Git object directory with the objects of the
  // pack, and perhaps only these. `record` is that of the pack. It lives as long as the receiver.
  virtual Result<std::string> DirectoryForGit(const PackRecord& record) = 0;

  // After Finish() and before the pack is persisted: whether the store still has everything that the pack builds on.
  // Some of it may have been dropped since the check began. kInvalidArgument, as Finish().
  virtual Status CheckAgain() = 0;

  // Progress lines for people ("Unpacking objects: 100% (3/3), done.\n", or with CR for one that
  // the next replaces), given to `sink` within Write() and Finish(). Before the first Write().
  virtual void OnProgress(std::function<void(std::string_view line)> sink) = 0;

  // After Finish(), whatever it returned: flaws for which no object is refused, for the person who
  // pushes. Lines as "warning: object <hex>: <id>: <what>\n", a bounded number of them.
  virtual std::string warnings() const = 0;
};

// The two files of a pack. An LFS file has one part.
enum class PackPart : std::uint8_t { kPack, kIndex, kLfsFile };
// Returns the bytes of a part from `offset` on, some at a time, and none at its end.
using ReadPiece = std::function<Result<std::string>(PackPart part, std::uint64_t offset)>;

// A file with objects, by its name below ObjectStore::objects_directory().
struct StoredFile {
  std::string name;
  std::uint64_t size = 0;
};
// The one that lists the objects which were dropped, but still are in some pack.
inline constexpr std::string_view kDroppedFile = "info/dropped";
// The one that says with which objects a fork began.
inline constexpr std::string_view kOriginFile = "info/origin";
inline constexpr std::array kInfoFiles = {kDroppedFile, kOriginFile};
// The name under which another node's store keeps a copy of the file `name`. Nothing: no store has a
// file of that name.
std::optional<std::string> NameOfCopy(std::string_view name);

class ObjectStore final : public PackInstaller {
 public:
  // Opens the store. Empties incoming/. A store has no files before it has objects.
  static Result<std::unique_ptr<ObjectStore>> Open(std::string root, git::ObjectFormat format,
                                                   env::FileSystem& files,
                                                   env::ChildLauncher& children,
                                                   env::Random& random,
                                                   const ObjectStoreOptions& options,
                                                   StoreOwner owner = {});
  ~ObjectStore() override;

  ObjectStore(const ObjectStore&) = delete;
  ObjectStore& operator=(const ObjectStore&) = delete;

  git::ObjectFormat format() const;
  LfsStore& lfs();
  // For callers whose `git` process has read the store. The store's own readers report damage themselves.
  DamageWatch& damage();
  // A Git object directory (GIT_OBJECT_DIRECTORY, or alternates of a view). It lacks the newest
  // objects: a `git` process needs PrepareForGit().
  std::string objects_directory() const;
  // Before a `git` process reads objects_directory(): all objects that were installed before this
  // call are in it, and none that the process may rely on is removed as long as the hold exists.
  using GitHold = std::shared_ptr<const void>;
  Result<GitHold> PrepareForGit();

  // Objects are validated by `rules` and the store's own changes, as FsckLevels::Of() has it.
  // When `cancelled` is requested, by whatever thread, the receiver's call under way, if any, and
  // those that follow end soon with an error: its child is killed.
  std::unique_ptr<PackReceiver> NewReceiver(std::stop_token cancelled = {},
                                            const git::FsckRules& rules = {});

  Result<bool> Contains(const git::ObjectId& id);
  // Nothing: there is none. kCorruption: its bytes do not hash to its name; kResourceExhausted: it
  // is larger than `size_max`, and was not read.
  Result<std::optional<git::Object>> Find(const git::ObjectId& id, std::uint64_t size_max);
  // kNotFound, or kCorruption when its bytes do not hash to its name.
  Result<git::Object> Read(const git::ObjectId& id);
  // For one fetch that is answered in process. The store outlives it. Like a GitHold, it delays the removal of files.
  std::unique_ptr<FetchSource> NewFetchSource();
  // The same for one query.
  std::unique_ptr<QuerySource> NewQuerySource();
  // As PackReceiver::Resolve, for objects already in the store (a push without a pack).
  Result<PackReceiver::Target> Resolve(const git::ObjectId& id);
  // As PackReceiver::IsAncestor, but reads few commits and starts no process. Nothing: that does not decide it, or a
  // commit cannot be read.
  std::optional<bool> IsAncestorNearby(const git::ObjectId& ancestor,
                                       const git::ObjectId& descendant);

  Status BeginRedo(Lsn durable) override;
  Status Install(Lsn lsn, const PackRecord& record,
                 std::unique_ptr<QuarantinedPack> local) override;
  Status Drop(Lsn lsn, std::string_view names) override;
  void DropLfsFile(Lsn lsn, const Sha256Digest& id) override;
  Status CheckOrigin(PartitionId partition, Lsn lsn) override;
  Result<Lsn> Flush() override;

  // Gives this new store all objects of `other`, that of a partition at an entry, without copying them. They are durable
  // afterwards. Blocks. May be repeated.
  Status ShareWith(ObjectStore& other, PartitionId partition, Lsn lsn);
  // Whether it has objects of another repository that this one does not need, and that nobody may fetch here. The next
  // entry that drops objects drops them, too.
  bool has_inherited_objects() const;

  // What may be removed (drop_plan.h). One at a time, and not while Repack() runs.
  Result<std::unique_ptr<DropPlan>> PlanDrop(const DropRequest& request);
  // Whether it was removed, and not brought again. A `git` process may still find it.
  bool IsDropped(const git::ObjectId& id) const;
  // The newest entry that removed any; it may be forgotten once all their bytes are gone.
  Lsn newest_drop() const;
  // Whether some file still has the bytes of any.
  bool has_dropped() const;
  // Whether a pack that another store shares has one of these objects, dropped or not. Blocks.
  Result<bool> SharesAnyOf(const std::vector<git::ObjectId>& ids);
  // Whether a pack that no other store shares has a dropped object. Blocks.
  Result<bool> HasDroppedInOwnPacks();

  std::unique_ptr<UnusedLfsFiles> NewUnusedLfsFiles(std::stop_token cancelled);
  // Calls `visit` once for each pointer that `tips` reach, until it fails. Blocks, for minutes with a long history.
  Status ForEachLfsPointer(const std::vector<git::ObjectId>& tips, const OnLfsPointer& visit,
                           const std::stop_token& cancelled);
  // The same for the pointers among these raw names. It skips damaged objects, so that they can be pruned.
  Status ForEachLfsPointerAmong(std::string_view names, const OnLfsPointerBlob& visit,
                                const std::stop_token& cancelled);

  // Packs and LFS files beside the log, which other nodes copy. Each is in the store as long as an entry names it.
  // Whether this one is here. If so, neither a refused push nor housekeeping removes it before its entry is applied.
  bool KeepSidePack(const NamedPack& pack);
  void KeepFor(const NamedPack& pack) override;
  // For a transaction that has no entry yet: what KeepSidePack() finds or CopySidePack() brings from now on stays while the
  // result lives. The store outlives it.
  std::shared_ptr<const void> HoldSidePack(const NamedPack& pack);
  // kNotFound: it is not here.
  Result<std::string> ReadSidePack(const Sha256Digest& digest, PackPart part, std::uint64_t offset,
                                   std::size_t size_max) const;
  // Takes in a copy, which is durable afterwards and stays until it is installed, or until the next
  // start finds no entry that names it. One call at a time for each pack. kCorruption: its bytes do
  // not have the digest, or its index is damaged.
  Status CopySidePack(const NamedPack& pack, const ReadPiece& read);

  // Removes packs that were here at the last call already, and that no entry has installed: those of
  // pushes that were refused after their packs had been copied. Held packs stay, and so do those of
  // entries after `applied`.
  Status DropRefusedPacks(Lsn applied);

  // Writes a pack with all that `tips` reach and `known` do not. Deltas may build on what is known, as
  // in a push. Blocks, for minutes with a large store. Also fails like `sink`.
  Status WritePack(const std::vector<git::ObjectId>& tips, const std::vector<git::ObjectId>& known,
                   const std::function<Status(std::string_view)>& sink,
                   const std::stop_token& cancelled = {});

  // All files with objects, except replaced packs. They stay while a hold of PrepareForGit() exists that was taken before.
  Result<std::vector<StoredFile>> ListFiles() const;

  // Joins packs and renews Git's indexes over them (objects/internal/repack/repacker.h). One call at a time;
  // blocks, for minutes with a large store. The files that it replaces are removed now or by a later
  // call, when no process reads them any more.
  Result<RepackReport> Repack(const RepackRequest& request);
  // Whether Repack() would gain anything. Reads a directory.
  Result<RepackNeed> NeedsRepack();
  ReplacedPacks replaced_packs() const;
  // Those that no process reads any more. Not beside Repack(). Blocks.
  Status RemoveReplacedPacks();
  // Returns whether the store has loose objects, which housekeeping moves into a pack. Blocks.
  Result<bool> HasLooseObjects() const;
  // Looks at every file.
  Result<StoreFigures> Measure();
  // The bytes of the packs in use, without those of dropped objects. Writes the objects in memory first. While Repack()
  // runs, a pack and its replacement may both count.
  Result<std::uint64_t> MeasureLiveBytes();
  // Looks for missing and damaged objects (objects/internal/store/fsck.h). Blocks, for minutes with a large
  // store. Its errors mean that the check could not be made.
  Result<FsckReport> Fsck(const FsckRequest& request);

  // kCorruption: a file of the inventory (inventory.h) is lost or has another size. Reads no pack.
  Status CompareInventory();
  bool is_verified() const;  // Inventory::verified
  // Adds the packs in the folder to the inventory, with their present sizes.
  Status AdoptPacks();
  // After a check of connectivity.
  Status MarkVerified();
  // Stops expecting the files that are lost, if the check succeeds without them. Fails like CheckConnectivity().
  Status AcceptLoss(const ConnectivityRequest& request);
  // Follows the references to every object that they need (connectivity.h). Blocks, for minutes with a large store.
  //   kCorruption    the store lacks one, or is damaged
  //   kConflict      they need something of `request.removal`
  //   kUnavailable   a later entry has removed objects; try again
  Status CheckConnectivity(const ConnectivityRequest& request);
  // Removes the derived indexes (derived_indexes.h) if one is damaged, or in any case. Repack() rebuilds them.
  Status VerifyIndexes();
  Status DiscardIndexes(const Error& why);

  // The first references of a view (git/view.h) that reach an object. Blocks, for minutes with a long history.
  Result<std::vector<std::string>> FindReferencesTo(const git::ObjectId& id,
                                                    const std::string& view, std::size_t names_max);

  // After the redo of a start (txn/internal/apply/recovery.h) and before the first push. Puts in place
  // what the redo wrote again. `named` are all the packs beside the log that it names: removes other
  // staged ones, left by pushes that a crash cut off; those named stay until they are installed.
  Status DropStagedExcept(const std::vector<NamedPack>& named);

 private:
  class Impl;
  explicit ObjectStore(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::objects
