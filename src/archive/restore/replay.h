// Replay commits archived changes to a repository, each as a transaction with its id, its actor and its time.
//
// Changes are committed in batches, so that one sync serves many. Each also writes the key restore/progress, and expects the
// value that the one before wrote. So no change overtakes another, and a later attempt continues after the last one.
// A transaction that takes longer to reach the leader than later ones would, such as one with a large pack, ends its batch.
// A change that is too large for one log entry, such as a base of a million references, is committed in parts. Only the
// last part advances the progress, so a later attempt repeats the change and finds some of it done.
// One thread at a time; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/format/segment.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "txn/changes.h"

namespace quorate::archive {

// The key prefix for omitted LFS files in the new repository's partition (lfs_restore.h).
inline constexpr std::string_view kLostKeys = "restore/lost/";

struct Progress {
  std::size_t changes = 0;
  // The LSN of the last restored change in the log of the archived repository.
  Lsn last{};
  std::int64_t unix_micros = 0;
  std::uint32_t timeline = 0;
};

class Replay {
 public:
  struct Options {
    // The consumers to create, each at its archived position.
    std::map<std::string, Lsn> consumers{};
    std::map<std::string, Lsn> hooks{};  // RestoreOptions::hooks.
    // The size limit of one part of a change. It is well below the largest log entry.
    std::size_t part_bytes_max = 32 << 20;
  };
  // `repository` must outlive this object.
  Replay(cluster::Repository& repository, Options options)
      : repository_(repository), options_(std::move(options)) {}

  // Reads the committed state. Call it first, and again after an error.
  Status Load();

  // Adds `change`, which belongs to `segment`. Its annotated tags must have their peeled values. A
  // base replaces the whole state. The call takes ownership of `pack`, if that has objects.
  Status Add(const Segment& segment, const SegmentName& name, const txn::CommittedChange& change,
             std::unique_ptr<objects::QuarantinedPack>& pack);
  // Sets a key that the following Add() of `change` commits. Many or large keys are committed
  // earlier, with the same actor and time. `file` has the bytes if the key belongs to a new LFS
  // file.
  Status SetKey(const txn::CommittedChange& change, const std::string& key,
                std::optional<std::string> value,
                std::unique_ptr<objects::QuarantinedPack> file = nullptr);
  // Adds objects that belong to no change.
  Status AddPack(std::unique_ptr<objects::QuarantinedPack> pack);
  // Creates the remaining consumers, which had read all changes.
  Status AddLastConsumers();
  // Commits what was added, and returns once it is applied.
  Status Flush();

  // Returns the progress of the committed changes.
  const Progress& progress() const { return committed_; }
  // Returns the references that have an earlier value, because the archive lacks the objects of
  // their last one.
  std::vector<std::string> lacking() const;
  // Returns the LFS keys and the keys that mark omitted files and values, including uncommitted
  // updates. A base replaces them.
  const std::map<std::string, std::string>& keys() const { return keys_; }

 private:
  struct Staged {
    txn::Transaction transaction;
    Progress progress;
  };
  struct KeyMove {
    txn::CommittedChange::LfsMove move;
    std::unique_ptr<objects::QuarantinedPack> file;
  };

  Status NoteLacking(const Segment& segment, const txn::CommittedChange& change);
  txn::CommittedChange ChangeToApply(const Segment& segment, bool is_base,
                                     const txn::CommittedChange& change);
  Status AddPart(const txn::CommittedChange& part, const std::vector<std::string>& push_options,
                 std::unique_ptr<objects::QuarantinedPack>& pack, Progress progress);
  Result<txn::Transaction> BeginAs(const txn::CommittedChange& change,
                                   std::vector<std::string> push_options);
  Result<txn::Transaction> Stage(const txn::CommittedChange& change,
                                 std::vector<std::string> push_options);
  Result<txn::Transaction> BeginOwn();
  Status StagePack(txn::Transaction& transaction, std::unique_ptr<objects::QuarantinedPack> pack);
  void NoteEncodedBytes(std::size_t bytes);
  Status StageKeys(txn::Transaction& transaction);
  Status QueueKeys(const txn::CommittedChange& change);
  Status AddReadersBefore(Lsn lsn);
  Status AddHooksBefore(Lsn lsn);
  Status AddConsumersBefore(Lsn lsn);
  Status Queue(txn::Transaction transaction, const Progress& progress);

  cluster::Repository& repository_;
  Options options_;

  // The following members include all changes that were added, committed or not.
  std::map<std::string, txn::RefValue> refs_;
  std::map<std::string, std::vector<std::string>> config_;
  std::map<std::string, std::string> keys_;
  Progress added_;
  // The value of the key restore/progress.
  std::optional<std::string> stored_;

  std::vector<KeyMove> unstaged_;
  std::vector<Staged> batch_;
  std::set<std::string> batch_ids_;
  std::size_t batch_moves_ = 0;
  // The size of the batch's moves and LFS files, and of the files in `unstaged_`.
  std::size_t batch_bytes_ = 0;
  // True if the next transaction must be the last of its batch.
  bool ends_batch_ = false;
  Progress committed_;
};

}  // namespace quorate::archive
