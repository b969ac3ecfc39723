#include "consensus/message.h"

#include "consensus/internal/wire.h"

namespace quorate::consensus {

bool IsPoll(std::string_view message) {
  const auto header = PeekMessage(message);
  return header && header->type == static_cast<std::uint32_t>(MessageType::kCheckQuorum);
}

bool IsVoteRequest(std::string_view message) {
  const auto header = PeekMessage(message);
  return header && (header->type == static_cast<std::uint32_t>(MessageType::kRequestVote) ||
                    header->type == static_cast<std::uint32_t>(MessageType::kRequestPreVote));
}

Result<MessageHeader> PeekMessage(std::string_view bytes) {
  enum Field { kType = 1, kTo = 2, kFrom = 3, kTerm = 4, kIndex = 6 };  // Of eraftpb.Message.
  MessageHeader header;
  internal::WireReader in(bytes);
  while (in.Next()) {
    if (in.field() == kType) {
      header.type = static_cast<std::uint32_t>(in.number());
    } else if (in.field() == kTo) {
      header.to = ReplicaId{in.number()};
    } else if (in.field() == kFrom) {
      header.from = ReplicaId{in.number()};
    } else if (in.field() == kTerm) {
      header.term = Term{in.number()};
    } else if (in.field() == kIndex) {
      header.lsn = Lsn{in.number()};
    }
  }
  if (!in.ok()) {
    return Error(Code::kInvalidArgument, "malformed Raft message");
  }
  return header;
}

void VisitEntries(std::string_view message,
                  const std::function<void(Lsn lsn, std::string_view data)>& visit) {
  constexpr std::uint32_t kEntries = 7;  // Of eraftpb.Message.
  enum Field { kIndex = 3, kData = 4 };  // Of eraftpb.Entry.
  internal::WireReader in(message);
  while (in.Next()) {
    if (in.field() != kEntries) {
      continue;
    }
    Lsn lsn;
    std::string_view data;
    internal::WireReader entry(in.bytes());
    while (entry.Next()) {
      if (entry.field() == kIndex) {
        lsn = Lsn{entry.number()};
      } else if (entry.field() == kData) {
        data = entry.bytes();
      }
    }
    visit(lsn, data);
  }
}

}  // namespace quorate::consensus
