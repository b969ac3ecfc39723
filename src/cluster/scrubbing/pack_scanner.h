// PackScanner reads all packs, indexes and LFS files of this node against their checksums, again and again, at a
// limited rate. It opens no partition, so it wakes no group. The file DATA/scrub lets a pass continue after a restart.
// A pass reads a file with several hard links once, and reports its damage for each replica that has it.
//
// Continue() is for one thread at a time, and blocks. checked_since() is safe from any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/data_directory.h"
#include "git/pack/pack_format.h"
#include "kv/store.h"

namespace quorate::cluster {

class PackScanner {
 public:
  // The referenced objects must outlive the PackScanner.
  struct Deps {
    const NodeEnv& env;
    const DataDirectory& data;
    const kv::Store& store;
    // The time from the beginning of one pass to the beginning of the next.
    std::chrono::microseconds interval;
    // Returns the storage ids of the replicas in use, in ascending order. Some replicas may have no
    // folder.
    std::function<std::vector<StorageId>()> list_replicas;
    // Returns `nullopt` if the storage id belongs to no replica in use.
    std::function<std::optional<git::ObjectFormat>(StorageId storage_id)> find_format;
    // Is called when a file or folder cannot be read, or a power cut may have torn it.
    std::function<void(StorageId storage_id, const Error& why)> on_suspicion;
    // Is called when the pack or pack index at `path` is damaged.
    std::function<void(StorageId storage_id, const std::string& path, const Error& why)>
        on_damaged_pack;
    std::function<void(StorageId storage_id, const Error& why)> on_damaged_lfs_file;
    // Is called when a derived index is damaged (objects/derived_indexes.h).
    std::function<void(StorageId storage_id)> on_damaged_index;
    // If set, a pass begins whenever this returns true, and DATA/scrub is not used.
    std::function<bool()> is_wanted{};
    // Returns a counter that changes when a damaged file is replaced under the same name.
    std::function<std::uint64_t()> generation;
    bool reads_only_packs = false;  // If true, a pass skips LFS files and derived indexes.
  };

  explicit PackScanner(Deps deps);

  PackScanner(const PackScanner&) = delete;
  PackScanner& operator=(const PackScanner&) = delete;

  // Reads about `bytes_max` more bytes, if a pass is due or under way.
  Status Continue(std::uint64_t bytes_max);
  // Returns whether a pass is under way. Must be called on the thread of Continue().
  bool is_in_pass() const { return listed_; }

  // Returns the time since which every pack was read or has arrived, or `nullopt` if no pass has
  // ended yet.
  std::optional<std::chrono::microseconds> checked_since() const;
  // Returns checked_since() if a pass has ended. Otherwise it returns the beginning of the first
  // pass, or the start of this process if no pass has begun.
  std::chrono::microseconds counted_since() const;

 private:
  struct SharedFile {
    std::string path;
    bool intact = false;
  };
  using NameAndSize = std::pair<std::string, std::uint64_t>;

  NameAndSize KeyOf(const std::string& path) const;
  std::optional<bool> RecallIntact(const std::string& path) const;
  void Remember(const std::string& path, bool intact);
  void EndFile(const Result<bool>& intact);
  void EndLfsFile(const std::string& path, const Result<bool>& intact);
  bool IsDue() const;
  void BeginPass();
  Status ListNextReplica();
  Status ListPacks();
  void ForgetReplacedFiles();
  Result<std::uint64_t> ReadPiece();
  Status ListNextLfsFiles();
  Result<std::uint64_t> ReadLfsPiece();
  Status Save();

  const Deps deps_;
  const std::chrono::microseconds started_ = deps_.env.wall.Now();

  // The next three members are stored in DATA/scrub. Times count from 1970, and 0 means that there
  // is no such pass.
  std::atomic<std::chrono::microseconds> last_pass_{};  // The start of the last complete pass.
  std::atomic<std::chrono::microseconds> this_pass_{};  // The start of the running pass.
  StorageId storage_id_{};                              // The replica that is being read.

  bool listed_ = false;                // True if storage_ids_ belongs to this pass.
  std::deque<StorageId> storage_ids_;  // The replicas that are still to be read.
  git::ObjectFormat format_ = git::ObjectFormat::kSha1;
  // The remaining files of storage_id_. The first one is being read.
  std::deque<std::string> files_;
  std::uint64_t offset_ = 0;
  std::optional<git::TrailerCheck> check_;
  // The LFS files of storage_id_ follow its packs. They are listed by the first byte of their ids.
  int lfs_ranges_left_ = 0;
  std::deque<Sha256Digest> lfs_files_;
  std::optional<Sha256Hasher> lfs_hasher_;
  // The files with several hard links that this pass has read.
  std::map<NameAndSize, SharedFile> shared_;
  std::uint64_t generation_ = 0;  // The generation for which shared_ and check_ are valid.
  std::chrono::nanoseconds saved_at_{0};
};

}  // namespace quorate::cluster
