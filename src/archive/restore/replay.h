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

// In the new repository's partition (lfs_restore.h).
inline constexpr std::string_view kLostKeys = "restore/lost/";

struct Progress {
  std::size_t changes = 0;
  Lsn last{};  // In the repository that was archived.
  std::int64_t unix_micros = 0;
  std::uint32_t timeline = 0;
};

class Replay {
 public:
  struct Options {
    std::map<std::string, Lsn> consumers{};  // Each is created where it stood.
    std::map<std::string, Lsn> hooks{};      // RestoreOptions::hooks.
    std::size_t part_bytes_max = 32 << 20;   // Well below the largest log entry.
  };
  // `repository` outlives it.
  Replay(cluster::Repository& repository, Options options)
      : repository_(repository), options_(std::move(options)) {}

  // First, and again after an error. Reads what is committed.
  Status Load();

  // `change` is of `segment`, and its values have what annotated tags name. A base replaces the whole state. Takes `pack`, if any.
  Status Add(const Segment& segment, const SegmentName& name, const txn::CommittedChange& change,
             std::unique_ptr<objects::QuarantinedPack>& pack);
  // Before Add() of `change`, which commits it. Many or large ones are committed earlier, with the same actor and time.
  // `file` has the bytes if the key is that of a new LFS file.
  Status SetKey(const txn::CommittedChange& change, const std::string& key,
                std::optional<std::string> value,
                std::unique_ptr<objects::QuarantinedPack> file = nullptr);
  // Objects without a change.
  Status AddPack(std::unique_ptr<objects::QuarantinedPack> pack);
  // Creates the consumers that have read all.
  Status AddLastConsumers();
  // Commits what was added, and returns once it is applied.
  Status Flush();

  // Of what is committed.
  const Progress& progress() const { return committed_; }
  // References that have an earlier value, because the archive lacks the objects of their last one.
  std::vector<std::string> lacking() const;
  // The keys of LFS and of what the repository lacks, after all that was set. A base replaces them.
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

  // As they are after all that was added.
  std::map<std::string, txn::RefValue> refs_;  // With HEAD.
  std::map<std::string, std::vector<std::string>> config_;
  std::map<std::string, std::string> keys_;
  Progress added_;
  std::optional<std::string> stored_;  // The value of the key.

  std::vector<KeyMove> unstaged_;
  std::vector<Staged> batch_;
  std::set<std::string> batch_ids_;
  std::size_t batch_moves_ = 0;
  std::size_t batch_bytes_ = 0;  // Of its moves and LFS files, and of the files in unstaged_.
  bool ends_batch_ = false;      // With the next transaction.
  Progress committed_;
};

}  // namespace quorate::archive
