#include "cluster/transfer/transfer.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorate::cluster {
namespace {

// An answer waits behind the earlier ones. A link that carries 32 KiB a second causes no timeout.
std::chrono::seconds TimeoutBehind(std::uint64_t queued) {
  return std::chrono::seconds(30 + queued / (32 << 10));
}

}  // namespace

bool IsLostCall(const Result<std::string>& answer) {
  return !answer && (answer.error().code() == Code::kUnavailable ||
                     answer.error().code() == Code::kOutcomeUnknown);
}

Transfer::Transfer(TransferSource source, peer::Links& links, TransferWindows& windows,
                   env::Cancelled cancelled)
    : source_(source),
      links_(links),
      windows_(windows),
      joined_(windows.Join(source_.node)),
      cancelled_(std::move(cancelled)) {
}

void Transfer::Expect(std::vector<internal::TransferFile> files) {
  files_.clear();
  for (internal::TransferFile& file : files) {
    files_.push_back({.known = std::move(file)});
    files_.back().Seek(0);
  }
}

Result<std::string> Transfer::Read(const std::string& name, std::uint64_t offset) {
  if (!cancelled_ || !cancelled_()) {
    if (auto piece = ReadWithin({.cancelled = cancelled_}, name, offset)) {
      return *std::move(piece);
    }
  }
  return Error(Code::kCancelled, "the transfer from another node was cancelled");
}

std::optional<Result<std::string>> Transfer::ReadWithin(const env::WaitLimit& limit,
                                                        const std::string& name,
                                                        std::uint64_t offset) {
  File& file = SkipTo(name, offset);
  AskAhead();
  if (offset < file.known.head.size()) {
    file.read = file.known.head.size();
    return file.known.head.substr(offset);
  }
  if (file.pieces.empty()) {  // The first piece of the first file always gets a slot.
    return std::string();
  }
  std::optional<Result<std::string>> answer = file.pieces.front().answer.get(limit);
  if (!answer) {
    return std::nullopt;
  }
  if (!*answer) {
    DropPieces(*answer);
    return answer;
  }
  return file.Take(**std::move(answer));
}

Transfer::File& Transfer::SkipTo(const std::string& name, std::uint64_t offset) {
  while (!files_.empty() && files_.front().known.name != name) {
    files_.pop_front();
  }
  if (files_.empty()) {
    files_.push_back({.known = {.name = name}});
  }
  File& file = files_.front();
  if (file.read != offset) {
    file.Seek(offset);
  }
  return file;
}

void Transfer::AskAhead() {
  std::uint64_t before = 0;
  for (File& file : files_) {
    for (const Piece& piece : file.pieces) {
      before += piece.slot->bytes();
    }
    while (file.WantsPiece()) {
      if (!Ask(file, before)) {
        return;
      }
      before += file.pieces.back().slot->bytes();
    }
  }
}

// Returns false if the window is full.
bool Transfer::Ask(File& file, std::uint64_t before) {
  const std::uint64_t length = std::min(file.known.size - file.asked, TransferWindows::kPieceBytes);
  const std::shared_ptr<TransferWindows::Slot> slot =
      windows_.Reserve(source_.node, length, before);
  if (slot == nullptr) {
    return false;
  }
  const internal::ReadPieceRequest call{
      .holder = source_.holder, .name = file.known.name, .offset = file.asked, .length = length};
  file.asked += length;
  file.pieces.push_back({.length = length, .slot = slot});
  // The call shares the slot, because its answer arrives even if the piece is dropped.
  links_.Call(
      source_.node, peer::Channel::kBulk, std::string(source_.method), EncodeFields(call),
      TimeoutBehind(slot->queued()),
      [slot, done = file.pieces.back().answer.NewCallback()](Result<std::string> answer) mutable {
        slot->Arrive(answer ? answer->size() : 0);
        std::move(done)(std::move(answer));
      });
  return true;
}

// Drops the pieces that fail for the same reason as the first.
void Transfer::DropPieces(const Result<std::string>& failed) {
  for (File& file : files_) {
    file.Seek(file.read);
    if (!IsLostCall(failed)) {
      break;
    }
  }
}

void Transfer::File::Seek(std::uint64_t offset) {
  pieces.clear();
  read = offset;
  asked = std::max<std::uint64_t>(offset, known.head.size());
  ended = false;
}

// Most files of unknown size end in their first piece. The others are read ahead as if they had no end.
bool Transfer::File::WantsPiece() const {
  const bool awaits_first = known.size == internal::kUnknownSize && read == 0 && !pieces.empty();
  return !ended && asked < known.size && !awaits_first;
}

// `bytes` answer the first piece.
std::string Transfer::File::Take(std::string bytes) {
  ended = bytes.size() < pieces.front().length;
  pieces.erase(pieces.begin(), ended ? pieces.end() : pieces.begin() + 1);
  read += bytes.size();
  return bytes;
}

}  // namespace quorate::cluster
