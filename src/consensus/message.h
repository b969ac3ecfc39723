// Messages between the replicas of a group. They travel as bytes (eraftpb.Message). The fields next
// to the bytes serve routing, batching and checks.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace quorate::consensus {

// The engine's numbers, used on the wire.
enum class MessageType : std::uint32_t {
  kHup = 0,
  kBeat = 1,
  kPropose = 2,
  kAppend = 3,
  kAppendResponse = 4,
  kRequestVote = 5,
  kRequestVoteResponse = 6,
  kSnapshot = 7,
  kHeartbeat = 8,
  kHeartbeatResponse = 9,
  kUnreachable = 10,
  kSnapshotStatus = 11,
  kCheckQuorum = 12,  // Between replicas: a poll, or its confirmation (engine/src/polls.rs).
  kTransferLeader = 13,
  kTimeoutNow = 14,
  kReadIndex = 15,
  kReadIndexResponse = 16,
  kRequestPreVote = 17,
  kRequestPreVoteResponse = 18,
};

struct OutgoingMessage {
  ReplicaId to;
  std::uint32_t type = 0;  // A MessageType. Numbers of a newer engine are passed through.
  Term term;
  Lsn lsn;
  std::uint32_t entry_count = 0;
  std::string bytes;         // The argument for the peer's RawNode::Step().
  bool is_snapshot = false;  // The host must call RawNode::ReportSnapshot() in every case.

  bool Is(MessageType wanted) const { return type == static_cast<std::uint32_t>(wanted); }
};

// The sender that a message claims. A peer can fence a replica with a well-formed lie. Before it
// calls RawNode::Step(), a transport therefore compares this with what it knows about the
// connection.
struct MessageHeader {
  std::uint32_t type = 0;
  ReplicaId to;
  ReplicaId from;
  Term term;
  Lsn lsn;  // In a request for a vote, the last entry of the candidate.
};

// Returns kInvalidArgument if `bytes` is not a message.
Result<MessageHeader> PeekMessage(std::string_view bytes);

// Whether it asks for a vote or a pre-vote.
bool IsVoteRequest(std::string_view message);
bool IsPoll(std::string_view message);

// Calls `visit` for each entry in an append. Stops at malformed bytes.
void VisitEntries(std::string_view message,
                  const std::function<void(Lsn lsn, std::string_view data)>& visit);

// The answer to ReadIndex(): the read may be served once everything up to `lsn` is applied.
struct ReadState {
  Lsn lsn;
  std::string context;
};

}  // namespace quorate::consensus
