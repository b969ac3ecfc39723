// ObjectStore keeps the Git objects of one partition, in a directory that stock Git can read.
//
// The store has three folders below `root` (DATA/partitions/<storage id>):
//   objects/    loose objects and packs, in Git's layout
//   incoming/   the quarantines of running pushes; Open() empties it
//   staged/     synced packs beside the log ("side packs") that a log entry names or is about to name
//
// The invariant is the closure rule: an object enters only if everything it refers to directly is
// in the same pack or in the store already. So the check of a push looks at the new pack's direct
// references only, and nothing incomplete can ever become reachable.
//
// The objects of small packs stay in memory until Flush() writes them as one pack: a thousand pushes
// must not become a thousand packs, in which every look-up would have to search. Large packs are
// kept as they are.
//
// Safe from any thread; calls may block on the disk. docs/formats/objects.md describes what holds after a crash.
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
  std::size_t inline_bytes_max = 128 << 10;  // Larger packs are stored beside the log.
  std::uint32_t unpack_objects_max = 100;    // A pack with more objects is kept as a pack.
  std::size_t recent_packs_max = 300;  // A flush is due once this many small packs are in memory.
  std::uint64_t pack_bytes_max = 16ULL << 30;   // A larger pack is refused.
  std::uint64_t object_bytes_max = 4ULL << 30;  // A larger declared object is refused.
  // A larger object is refused if its readers must hold it in memory.
  std::uint64_t allocation_bytes_max = 4ULL << 30;
  std::uint64_t free_bytes_min = 0;  // The indexer's scratch files leave so much of the disk free.
  // These changes adjust the fsck levels by which pushes are validated.
  std::vector<git::FsckChange> fsck{};
  std::uint64_t indexed_objects_min = 500;  // A store with fewer objects gets no derived indexes.
  // The stores of a node share this cache. If it is null, each store creates a small one.
  std::shared_ptr<ObjectCache> cache{};
  internal::UnsafeOptions testing{};
};

// PackReceiver receives the pack of one push, piece by piece, checks it, and returns it as a QuarantinedPack. One
// thread at a time may use it, and calls may block. Destroying it early leaves nothing behind.
class PackReceiver {
 public:
  virtual ~PackReceiver() = default;

  // Lets the pack also refer to the objects that `find` returns, which the store will have before this pack is
  // installed. The pack must have no delta on them. The receiver then starts no process, and fails with
  // kResourceExhausted where it would need one. Call BuildOn() before the first Write().
  using FindPending = std::function<const git::Object*(const git::ObjectId& id)>;
  virtual void BuildOn(FindPending find) = 0;

  // Takes the next bytes of the pack. Fails with kInvalidArgument if they cannot be a pack, or exceed a limit. The
  // message is fit for `unpack <error>`.
  virtual Status Write(std::string_view bytes) = 0;

  // Ends the input, and checks the checksum, the deltas, the objects and the closure rule.
  //   kInvalidArgument     the pack is malformed, truncated or lacks objects; message as above
  //   kResourceExhausted   a limit is exceeded, or the disk is full
  virtual Result<std::unique_ptr<QuarantinedPack>> Finish() = 0;

  // Resolve() looks up the new value of a reference in the pack and in the store. It returns the object's type and, for
  // an annotated tag only, the object that the tag finally points at. It fails with kNotFound if the object does not
  // exist. Call it after Finish().
  struct Target {
    git::ObjectType type;
    std::optional<git::ObjectId> peeled;
  };
  virtual Result<Target> Resolve(const git::ObjectId& id) = 0;

  // Returns whether `ancestor` is `descendant` or can be reached from it. The commits may be in the pack or in the
  // store. The result is as exact as `git merge-base --is-ancestor`, which runs when the two are far apart. Fails with
  // kNotFound if one of them does not exist, or is not a commit. Call it after Finish().
  virtual Result<bool> IsAncestor(const git::ObjectId& ancestor,
                                  const git::ObjectId& descendant) = 0;

  // Returns a commit, tag or tree of the pack or the store, or nullopt if neither has it. Call it after Finish().
  virtual Result<std::optional<git::Object>> Find(const git::ObjectId& id) = 0;
  // Returns the type and size of an object of the pack or the store. Call it after Finish().
  virtual Result<std::optional<internal::ObjectHead>> FindHead(const git::ObjectId& id) = 0;
  // Returns the size of an object that only the pack has, or nullopt if the store has the object. Call it after
  // Finish().
  virtual Result<std::optional<std::uint64_t>> SizeIfNew(const git::ObjectId& id) = 0;
  // ForEachObject() calls `visit` for each object of the pack, until `visit` fails. Call it after Finish() and before
  // the pack is persisted.
  using OnObject =
      std::function<Status(const git::ObjectId& id, git::ObjectType type, std::uint64_t size)>;
  virtual Status ForEachObject(const OnObject& visit) = 0;
  // Works like ForEachObject(), but visits the pack's LFS pointers.
  virtual Status ForEachLfsPointer(const OnLfsPointerBlob& visit) = 0;

  // Returns a Git object directory that has the objects of the pack, and perhaps no others. `record` is the pack's
  // record. The directory lives as long as the receiver. Call it after Finish() and before the pack is persisted.
  virtual Result<std::string> DirectoryForGit(const PackRecord& record) = 0;

  // Checks that the store still has every object that the pack builds on, because some may have been dropped since the
  // first check began. Fails with kInvalidArgument, like Finish(). Call it after Finish() and before the pack is
  // persisted.
  virtual Status CheckAgain() = 0;

  // Sets the `sink` to which Write() and Finish() pass progress lines for the user, such as "Unpacking objects: 100%
  // (3/3), done.\n". A line ends with CR if the next one replaces it. Call it before the first Write().
  virtual void OnProgress(std::function<void(std::string_view line)> sink) = 0;

  // Returns warnings for the user about flaws that refuse no object. The result has a bounded number of lines of the
  // form "warning: object <hex>: <id>: <what>\n". Call it after Finish(), even if that failed.
  virtual std::string warnings() const = 0;
};

// PackPart selects one of the two files of a pack. An LFS file has only one part.
enum class PackPart : std::uint8_t { kPack, kIndex, kLfsFile };
// Returns the next piece of a part from `offset` on, or an empty string at its end.
using ReadPiece = std::function<Result<std::string>(PackPart part, std::uint64_t offset)>;

// StoredFile describes a file with objects. Its name is relative to ObjectStore::objects_directory().
struct StoredFile {
  std::string name;
  std::uint64_t size = 0;
};
// This file lists the objects that were dropped, but whose bytes are still in some pack.
inline constexpr std::string_view kDroppedFile = "info/dropped";
// This file records the partition and the log entry with whose objects a fork began.
inline constexpr std::string_view kOriginFile = "info/origin";
inline constexpr std::array kInfoFiles = {kDroppedFile, kOriginFile};
// Returns the name under which another node's store keeps a copy of the file `name`, or nullopt if `name` is not a
// valid name for a file of a store.
std::optional<std::string> NameOfCopy(std::string_view name);

class ObjectStore final : public PackInstaller {
 public:
  // Opens the store and empties incoming/. A store has no files until it has objects.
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
  // Returns the store's DamageWatch, for callers whose `git` process has read the store. The store's own readers report
  // damage themselves.
  DamageWatch& damage();
  // Returns the path of the Git object directory, for GIT_OBJECT_DIRECTORY or the alternates of a view. The directory
  // lacks the newest objects, so call PrepareForGit() before starting a `git` process.
  std::string objects_directory() const;
  // PrepareForGit() must be called before a `git` process reads objects_directory(). Afterwards the directory has all
  // objects that were installed before the call. While the returned hold exists, the store removes no file that the
  // process may rely on.
  using GitHold = std::shared_ptr<const void>;
  Result<GitHold> PrepareForGit();

  // Returns a receiver for one push. It validates objects by `rules` and ObjectStoreOptions::fsck, as FsckLevels::Of()
  // combines them. Any thread may request a stop through `cancelled`. The running call
  // and all later ones then fail soon.
  std::unique_ptr<PackReceiver> NewReceiver(std::stop_token cancelled = {},
                                            const git::FsckRules& rules = {});

  Result<bool> Contains(const git::ObjectId& id);
  // Returns the object, or nullopt if it does not exist. Fails with kCorruption if its bytes do not hash to its id.
  // Fails with kResourceExhausted, without reading the object, if it is larger than `size_max`.
  Result<std::optional<git::Object>> Find(const git::ObjectId& id, std::uint64_t size_max);
  // Returns a source for one fetch that is answered in process. The store must outlive the source. Like a GitHold, the
  // source delays the removal of files.
  std::unique_ptr<FetchSource> NewFetchSource();
  // Returns a source for one query, under the same rules as NewFetchSource().
  std::unique_ptr<QuerySource> NewQuerySource();
  // Works like PackReceiver::Resolve() for objects that are already in the store, as in a push without a pack.
  Result<PackReceiver::Target> Resolve(const git::ObjectId& id);
  // Works like PackReceiver::IsAncestor(), but reads few commits and starts no process. Returns nullopt if those
  // commits do not decide the question, or if one cannot be read.
  std::optional<bool> IsAncestorNearby(const git::ObjectId& ancestor,
                                       const git::ObjectId& descendant);

  Status BeginRedo(Lsn durable) override;
  Status Install(Lsn lsn, const PackRecord& record,
                 std::unique_ptr<QuarantinedPack> local) override;
  Status Drop(Lsn lsn, std::string_view names) override;
  void DropLfsFile(Lsn lsn, const Sha256Digest& id) override;
  Status CheckOrigin(PartitionId partition, Lsn lsn) override;
  Result<Lsn> Flush() override;

  // Gives this new store all objects of `other` through hard links, and records `partition` at the entry `lsn` as its
  // origin. The objects are durable afterwards. The call blocks, and may be repeated.
  Status ShareWith(ObjectStore& other, PartitionId partition, Lsn lsn);
  // Returns whether the store may have objects of its origin that this repository does not need, and that clients must
  // not fetch from it. The next log entry that drops objects drops those too.
  bool has_inherited_objects() const;

  // Plans which objects may be removed (drop_plan.h). At most one plan may exist at a time, and none while Repack()
  // runs.
  Result<std::unique_ptr<DropPlan>> PlanDrop(const DropRequest& request);
  // Returns whether a log entry has removed the object, and no later one has brought it again. A `git` process may
  // still find a dropped object.
  bool IsDropped(const git::ObjectId& id) const;
  // Returns the newest log entry that removed objects. The store may forget it once the bytes of all dropped objects
  // are gone.
  Lsn newest_drop() const;
  // Returns whether some file still has the bytes of a dropped object.
  bool has_dropped() const;
  // Returns whether a pack that another store shares has one of these objects, dropped or not. Blocks.
  Result<bool> SharesAnyOf(const std::vector<git::ObjectId>& ids);
  // Returns whether a pack that no other store shares has a dropped object. Blocks.
  Result<bool> HasDroppedInOwnPacks();

  std::unique_ptr<UnusedLfsFiles> NewUnusedLfsFiles(std::stop_token cancelled);
  // Calls `visit` once for each LFS pointer that `tips` reach, until `visit` fails. Blocks, for minutes with a long
  // history.
  Status ForEachLfsPointer(const std::vector<git::ObjectId>& tips, const OnLfsPointer& visit,
                           const std::stop_token& cancelled);
  // Calls `visit` for each LFS pointer among the objects with the raw ids `names`. Skips damaged objects, so that they
  // can be pruned.
  Status ForEachLfsPointerAmong(std::string_view names, const OnLfsPointerBlob& visit,
                                const std::stop_token& cancelled);

  // Side packs are the packs and LFS files that are stored beside the log, and that other nodes copy. Each stays in the
  // store as long as a log entry names it.
  //
  // KeepSidePack() returns whether the store has `pack`. If so, neither a refused push nor housekeeping removes the
  // pack before its entry is applied.
  bool KeepSidePack(const NamedPack& pack);
  void KeepFor(const NamedPack& pack) override;
  // Holds a side pack for a transaction that has no log entry yet. If KeepSidePack() finds the pack or CopySidePack()
  // brings it from now on, it stays while the returned hold exists. The store must outlive the hold.
  std::shared_ptr<const void> HoldSidePack(const NamedPack& pack);
  // Reads a piece of a side pack. Fails with kNotFound if the store lacks the pack.
  Result<std::string> ReadSidePack(const Sha256Digest& digest, PackPart part, std::uint64_t offset,
                                   std::size_t size_max) const;
  // Copies a side pack through `read`. The copy is durable afterwards, and stays until it is installed, or until the
  // next redo finds no log entry that names it. At most one call may run for each pack. Fails with kCorruption if the
  // bytes do not match the digest, or if the index is damaged.
  Status CopySidePack(const NamedPack& pack, const ReadPiece& read);

  // Removes the side packs that were already here at the last call, and that no log entry has installed. They belong to
  // pushes that were refused after their packs had been copied. Held packs stay, and so do the packs of entries after
  // `applied`.
  Status DropRefusedPacks(Lsn applied);

  // Writes to `sink` a pack with all objects that `tips` reach and `known` do not. Deltas may build on known objects,
  // as in a push. An error of `sink` is passed on. Blocks, for minutes with a large store.
  Status WritePack(const std::vector<git::ObjectId>& tips, const std::vector<git::ObjectId>& known,
                   const std::function<Status(std::string_view)>& sink,
                   const std::stop_token& cancelled = {});

  // Lists all files with objects, except replaced packs. The files stay while a hold exists that PrepareForGit()
  // returned before this call.
  Result<std::vector<StoredFile>> ListFiles() const;

  // Merges packs and renews Git's indexes over them (objects/internal/repack/repacker.h). At most one call may run at a
  // time. Blocks, for minutes with a large store. This call or a later one removes the replaced files, once no process
  // reads them any more.
  Result<RepackReport> Repack(const RepackRequest& request);
  // Returns how urgently the store needs a Repack(). Reads a directory.
  Result<RepackNeed> NeedsRepack();
  ReplacedPacks replaced_packs() const;
  // Removes the replaced packs that no process reads any more. It must not run concurrently with Repack(). Blocks.
  Status RemoveReplacedPacks();
  // Returns whether the store has loose objects, which housekeeping moves into a pack. Blocks.
  Result<bool> HasLooseObjects() const;
  // Returns the numbers and sizes of the store's files and objects. Examines every file.
  Result<StoreFigures> Measure();
  // Returns the bytes of the packs in use, without the bytes of dropped objects. Flushes the objects in memory first.
  // While Repack() runs, a pack and its replacement may both count.
  Result<std::uint64_t> MeasureLiveBytes();
  // Looks for missing and damaged objects (objects/internal/store/fsck.h). Blocks, for minutes with a large
  // store. Its errors mean that the check could not be made.
  Result<FsckReport> Fsck(const FsckRequest& request);

  // Fails with kCorruption if a file of the inventory (inventory.h) is lost or has a different size. Reads no pack.
  Status CompareInventory();
  bool is_verified() const;  // See Inventory::verified.
  // Adds the packs in the folder to the inventory, with their present sizes.
  Status AdoptPacks();
  // Marks the inventory as verified. Call it after a successful check of connectivity.
  Status MarkVerified();
  // Removes lost files from the inventory, if the check of connectivity succeeds without them. Fails like
  // CheckConnectivity().
  Status AcceptLoss(const ConnectivityRequest& request);
  // Follows the references to every object that they need (connectivity.h). Blocks, for minutes with a large store.
  //   kCorruption    the store lacks a needed object, or is damaged
  //   kConflict      the references need an object or LFS file of `request.removal`
  //   kUnavailable   a later entry has removed objects; try again
  Status CheckConnectivity(const ConnectivityRequest& request);
  // VerifyIndexes() removes the derived indexes (derived_indexes.h) if one is damaged, and DiscardIndexes() removes
  // them in any case. Repack() rebuilds them.
  Status VerifyIndexes();
  Status DiscardIndexes(const Error& why);

  // Returns the first `names_max` references of a view (git/view.h) that reach the object `id`. Blocks, for minutes
  // with a long history.
  Result<std::vector<std::string>> FindReferencesTo(const git::ObjectId& id,
                                                    const std::string& view, std::size_t names_max);

  // Finishes the redo (txn/internal/apply/recovery.h). Call it before the first push. It removes the
  // unsynced packs whose objects the redo has installed again. `named` lists all side packs that the log names, and
  // these stay until they are installed. The call removes the other staged packs, which were left by pushes that a
  // crash interrupted.
  Status DropStagedExcept(const std::vector<NamedPack>& named);

 private:
  class Impl;
  explicit ObjectStore(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::objects
