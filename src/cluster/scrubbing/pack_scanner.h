// PackScanner reads all packs, indexes and LFS files of this node against their checksums, again and again, at a
// limited rate. It opens no partition, so it wakes no group. The file DATA/scrub lets a pass continue after a restart.
// A pass reads a file with several names once, and reports its damage for each replica that has it.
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
  // All references outlive it.
  struct Deps {
    const NodeEnv& env;
    const DataDirectory& data;
    const kv::Store& store;
    std::chrono::microseconds interval;  // From the beginning of one pass to that of the next.
    // Returns the replicas in use, ascending. Some may have no folder.
    std::function<std::vector<StorageId>()> list_replicas;
    // Returns `nullopt` if the data is not a replica in use.
    std::function<std::optional<git::ObjectFormat>(StorageId storage_id)> find_format;
    // A file or folder cannot be read, or a power cut may have torn it.
    std::function<void(StorageId storage_id, const Error& why)> on_suspicion;
    // The pack or pack index at `path` is damaged.
    std::function<void(StorageId storage_id, const std::string& path, const Error& why)>
        on_damaged_pack;
    std::function<void(StorageId storage_id, const Error& why)> on_damaged_lfs_file;
    // For a derived index (objects/derived_indexes.h).
    std::function<void(StorageId storage_id)> on_damaged_index;
    // If set, a pass begins whenever this returns true, and DATA/scrub is not used.
    std::function<bool()> is_wanted{};
    // Changes when a damaged file is replaced under its name.
    std::function<std::uint64_t()> generation;
    bool reads_only_packs = false;
  };

  explicit PackScanner(Deps deps);

  PackScanner(const PackScanner&) = delete;
  PackScanner& operator=(const PackScanner&) = delete;

  // Reads about `bytes_max` more, if a pass is due or under way.
  Status Continue(std::uint64_t bytes_max);
  // Whether a pass is under way. On the thread of Continue().
  bool is_in_pass() const { return listed_; }

  // Every pack was read, or has arrived, since this time. Nothing: no pass has ended yet.
  std::optional<std::chrono::microseconds> checked_since() const;
  // The same, but before the end of the first pass its beginning, or the start of this process.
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

  // These three are stored. Times count from 1970, and 0 is none.
  std::atomic<std::chrono::microseconds> last_pass_{};  // When the last complete pass began.
  std::atomic<std::chrono::microseconds> this_pass_{};  // When the one under way began.
  StorageId storage_id_{};                              // Of the replica that is being read.

  bool listed_ = false;                // storage_ids_ belongs to this pass.
  std::deque<StorageId> storage_ids_;  // That are still to be read.
  git::ObjectFormat format_ = git::ObjectFormat::kSha1;
  std::deque<std::string> files_;  // Of storage_id_. The first one is being read.
  std::uint64_t offset_ = 0;
  std::optional<git::TrailerCheck> check_;
  // The LFS files of storage_id_ follow its packs. They are listed by the first byte of their ids.
  int lfs_ranges_left_ = 0;
  std::deque<Sha256Digest> lfs_files_;
  std::optional<Sha256Hasher> lfs_hasher_;
  std::map<NameAndSize, SharedFile> shared_;  // That this pass has read.
  std::uint64_t generation_ = 0;              // For which shared_ and check_ hold.
  std::chrono::nanoseconds saved_at_{0};
};

}  // namespace quorate::cluster
