// RollbackDetector notices that this node's data directory was replaced by an older copy. Such a node has
// forgotten entries that it acknowledged and votes that it gave, so acknowledged pushes could be lost.
//
// The store numbers its writes. Each process tells the other nodes where its data ended when it started,
// and then with every message of a group up to where it is durable. They remember the highest number. If a
// process began before the number that an earlier process of the same node had reached, it is told so. It
// exchanges no message of a group with a node that has not accepted it, so it promises nothing and gives no
// vote before it knows.
//
// RollbackFencing decides whether the word of the other node counts. Then this one starts again, and joins its cluster as a new node (OtherNodes::Open()). That needs a majority
// of the others. Only then is its data set aside, and copied again from them, and the former node removed.
//
// Until a process is accepted by any node, its restarts count as beginning where it began. Otherwise it
// could write its way past what the others have heard.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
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
  // All outlive it. `run` is a random number of this process.
  RollbackDetector(const kv::WriteNumbers& writes, LocalRecords& records, env::Logger& logger,
                   std::uint64_t run)
      : writes_(writes), records_(records), logger_(logger), run_(run) {}

  RollbackDetector(const RollbackDetector&) = delete;
  RollbackDetector& operator=(const RollbackDetector&) = delete;

  // Records where this process begins. `lost_writes`: at nothing. First, when `records` are loaded. Blocks for a sync.
  Status Begin(bool lost_writes = false);

  // What `node` should hear now, if anything. Its answer goes to Answered().
  std::optional<std::string> NextReport(NodeId node);
  enum class Verdict : std::uint8_t { kNothingNew, kAccepted, kForgotten };
  Verdict Answered(NodeId node, const Result<std::string>& answer);
  // After kForgotten, this process exchanges no messages with any node until one of these two is called.
  // The objection of `node` does not count yet, so only `node` gets no messages. Returns the nodes that accept this process.
  std::vector<NodeId> Dispute(NodeId node);
  // It counts. False if another one has already.
  bool GiveWay() { return !forgotten_.exchange(true); }
  // After Dispute(). `node` gets the next report when the number of accepting nodes is not `accepting` any more, or after a
  // new connection.
  void Weighed(NodeId node, std::optional<std::size_t> accepting);
  // There is a new connection to `node`, which may have lost what it heard.
  void Reconnected(NodeId node);
  // `node` has accepted this process, so messages may be sent to it.
  bool IsAcceptedBy(NodeId node) const;
  // After the first kAccepted. Blocks for a sync.
  void NoteAccepted();
  // The next OtherNodes::Open() joins the cluster again through one of the addresses. Blocks for a sync.
  Status NoteRejoins(std::vector<std::string> addresses);
  // After GiveWay(): NoteRejoins(). The caller ends the process. Blocks for a sync.
  Status StartOver(std::vector<std::string> addresses);

  // What a message to an accepted node says of this one: up to where its data is durable. 0: nothing yet.
  std::uint64_t durable() const { return noted_ ? writes_.synced() : 0; }

  // Answers a report of another node.
  Result<std::string> Answer(NodeId from, const std::string& report);
  // A message of `from` said that its data is durable up to there.
  void Heard(NodeId from, std::uint64_t synced);
  // Adds what was heard since the last time to a batch that is about to be synced.
  void SaveWith(kv::WriteBatch& batch);
  // The same for a node that syncs nothing. Now and then; an unsynced write.
  void Save();

 private:
  struct Listener {
    bool accepted = false;
    bool asked = false;  // Its answer is to come.
    std::uint64_t told = 0;
    std::uint64_t telling = 0;
    bool disputed = false;
    bool is_weighing = false;  // From kForgotten to Weighed().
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

  Mutex begin_mutex_;  // Held while the record of where this process begins is written.

  std::atomic<bool> noted_{false};      // NoteAccepted() is done.
  std::atomic<bool> forgotten_{false};  // GiveWay() was called.

  mutable Mutex mutex_;  // Guards what follows.
  std::map<NodeId, Listener> listeners_ QUORATE_GUARDED_BY(mutex_);
  std::set<NodeId> objecting_ QUORATE_GUARDED_BY(mutex_);  // Not disputed yet.
  LocalRecords::Heard heard_ QUORATE_GUARDED_BY(mutex_);
  std::map<NodeId, Run> runs_ QUORATE_GUARDED_BY(mutex_);  // Of the nodes that were accepted here.
  LocalRecords::Heard saved_ QUORATE_GUARDED_BY(mutex_);   // The store has at least this.
};

}  // namespace quorate::cluster
