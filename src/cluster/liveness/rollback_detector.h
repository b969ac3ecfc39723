// RollbackDetector notices that this node's data directory was replaced by an older copy. Such a
// node has forgotten entries that it acknowledged and votes that it gave, so acknowledged pushes
// could be lost.
//
// The store numbers its writes. Each process reports to the other nodes where its data ended when
// it started. With every message of a group it then reports up to where its data is durable. The
// other nodes remember the highest number. If a process began before the number that an earlier
// process of the same node had reached, they answer with a rollback report. A process exchanges no
// message of a group with a node that has not accepted it, so it promises nothing and gives no vote
// before it knows.
//
// RollbackFencing decides whether a rollback report counts. If it does, this node starts again, and
// joins its cluster as a new node (OtherNodes::Open()). Joining needs a majority of the others.
// Only then is the node's data set aside and copied again from them, and its former id removed.
//
// Until a process is accepted by any node, its restarts count as beginning where it began.
// Otherwise its own writes could carry it past the number that the others have heard.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/disk/local_records.h"
#include "env/logger.h"
#include "kv/write_numbers.h"

namespace quorate::cluster {

class RollbackDetector {
 public:
  // The references outlive the RollbackDetector. `run` is a random number of this process.
  RollbackDetector(const kv::WriteNumbers& writes, LocalRecords& records, env::Logger& logger,
                   std::uint64_t run)
      : writes_(writes), records_(records), logger_(logger), run_(run) {}

  RollbackDetector(const RollbackDetector&) = delete;
  RollbackDetector& operator=(const RollbackDetector&) = delete;

  // Records the write number at which this process begins, which is 0 with `lost_writes`. It must
  // be the first call, after `records` are loaded. Blocks for a sync.
  Status Begin(bool lost_writes = false);

  // Returns the report that `node` should get now, if any. Pass the node's answer to Answered().
  std::optional<std::string> NextReport(NodeId node);
  enum class Verdict : std::uint8_t { kNothingNew, kAccepted, kForgotten };
  Verdict Answered(NodeId node, const Result<std::string>& answer);
  // After kForgotten, this process exchanges no messages with any node until Dispute() or GiveWay()
  // is called.
  //
  // Dispute() declares that the rollback report of `node` does not count yet, so that only `node`
  // gets no messages. It returns the nodes that accept this process.
  std::vector<NodeId> Dispute(NodeId node);
  // Declares that a rollback report counts. Returns false if another report has counted already.
  bool GiveWay() { return !forgotten_.exchange(true); }
  // Ends the decision that Dispute() began. `node` gets the next report when the number of
  // accepting nodes is not `accepting` any more, or after a new connection.
  void Weighed(NodeId node, std::optional<std::size_t> accepting);
  // Notes a new connection to `node`, which may have lost the earlier reports.
  void Reconnected(NodeId node);
  // Returns whether `node` has accepted this process, so that messages may be sent to it.
  bool IsAcceptedBy(NodeId node) const;
  // Records that a node has accepted this process. Call it after the first kAccepted. Blocks for a
  // sync.
  void NoteAccepted();
  // Records that the next OtherNodes::Open() joins the cluster again through one of the addresses.
  // Blocks for a sync.
  Status NoteRejoins(std::vector<std::string> addresses);
  // Stores again where this process began, and calls NoteRejoins(). Call it after GiveWay(), and
  // then end the process. Blocks for a sync.
  Status StartOver(std::vector<std::string> addresses);

  // Returns the write number up to which this node's data is durable, which the messages to other
  // nodes carry. Returns 0 until NoteAccepted() is done.
  std::uint64_t durable() const { return noted_ ? writes_.synced() : 0; }

  // Answers a report of another node.
  Result<std::string> Answer(NodeId from, const std::string& report);
  // Notes that a message of `from` has reported its data as durable up to `synced`.
  void Heard(NodeId from, std::uint64_t synced);
  // Adds the numbers that other nodes have reported since the last save to a batch that is about to
  // be synced.
  void SaveWith(kv::WriteBatch& batch);
  // Stores the same numbers as SaveWith() with an unsynced write, for a node that syncs nothing.
  // Call it periodically.
  void Save();

 private:
  struct Listener {
    bool accepted = false;
    bool asked = false;  // True while the answer to a report is outstanding.
    std::uint64_t told = 0;
    std::uint64_t telling = 0;
    bool disputed = false;
    bool is_weighing = false;  // True from kForgotten until Weighed().
    std::optional<std::size_t> weighed_with{};
  };

  struct Run {
    std::uint64_t id = 0;
    std::uint64_t begun_at = 0;
  };

  std::vector<NodeId> ListAccepting() const QUORATE_REQUIRES(mutex_);

  const kv::WriteNumbers& writes_;
  LocalRecords& records_;
  env::Logger& logger_;
  const std::uint64_t run_;
  std::uint64_t begun_at_ = 0;

  // This mutex is held while the record of where this process begins is written.
  Mutex begin_mutex_;

  std::atomic<bool> noted_{false};      // NoteAccepted() is done.
  std::atomic<bool> forgotten_{false};  // GiveWay() was called.

  mutable Mutex mutex_;  // The mutex guards the members below.
  std::map<NodeId, Listener> listeners_ QUORATE_GUARDED_BY(mutex_);
  // The nodes whose rollback reports are not disputed yet.
  std::set<NodeId> undisputed_ QUORATE_GUARDED_BY(mutex_);
  LocalRecords::Heard heard_ QUORATE_GUARDED_BY(mutex_);
  // The newest process of each node that this node has accepted.
  std::map<NodeId, Run> runs_ QUORATE_GUARDED_BY(mutex_);
  LocalRecords::Heard saved_ QUORATE_GUARDED_BY(mutex_);  // The store has at least these numbers.
};

}  // namespace quorate::cluster
