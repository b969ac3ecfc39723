// PersistQueue holds, oldest first, messages to other replicas that must wait for writes under way.
// A Ready that wrote nothing still waits for the earlier ones, because its messages may depend on
// their entries.
//
// A value type without a thread of its own.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "consensus/message.h"

namespace quorate::raft::internal {

struct PersistTicket {
  std::uint64_t number = 0;  // Ready::number
  bool writing = false;
  std::uint64_t since = 0;  // In ticks.
  std::vector<consensus::OutgoingMessage> messages;
};

class PersistQueue {
 public:
  void Push(PersistTicket ticket) { tickets_.push_back(std::move(ticket)); }

  // The oldest write under way is durable.
  void Written() {
    for (PersistTicket& ticket : tickets_) {
      if (ticket.writing) {
        ticket.writing = false;
        return;
      }
    }
    QUORATE_CHECK(false);  // Every completion belongs to a ticket.
  }

  // Takes the oldest ticket if nothing before or in it is still being written.
  std::optional<PersistTicket> Pop() {
    if (tickets_.empty() || tickets_.front().writing) {
      return std::nullopt;
    }
    PersistTicket ticket = std::move(tickets_.front());
    tickets_.pop_front();
    popped_ = ticket.number;
    return ticket;
  }

  // For how many ticks the oldest ticket has waited.
  std::uint64_t Age(std::uint64_t now) const {
    return tickets_.empty() ? 0 : now - tickets_.front().since;
  }

  // The Ready of this number changes the term or the vote.
  void NoteVote(std::uint64_t number) { vote_ = number; }
  bool vote_is_durable() const { return popped_ >= vote_; }

 private:
  std::deque<PersistTicket> tickets_;
  std::uint64_t vote_ = 0;
  std::uint64_t popped_ = 0;
};

}  // namespace quorate::raft::internal
