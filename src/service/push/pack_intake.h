// PackIntake reads the pack of a push, and writes it piece by piece on the `git` pool. It reads the
// next piece after the last one was written, so a client sends no faster than the disk can write.
//
// Runs on the strand of its source.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "service/admission/admission.h"
#include "service/channel.h"
#include "service/push/push.h"
#include "service/services.h"

namespace quorate::service {

class PackIntake {
 public:
  PackIntake(const Services& services, Source& source) : services_(services), source_(source) {}

  enum class Received : std::uint8_t {
    kWhole,
    kBrokenOff,    // The client left or sent too slowly, or the body is malformed.
    kTooMuchLeft,  // A refused push is too long to be read to its end.
  };
  // Writes the pack into `push`, except for its last piece. WriteRest() writes that one, so that a
  // single task on the pool can write and check a small pack. If the push is refused or needs no
  // pack, ReadPack() drops the rest of the body.
  Awaitable<Received> ReadPack(Push& push);
  // Before ReadPack(): a pack of up to 1 MiB also stays in memory, although its pieces are written.
  void HoldPieces() { holds_pieces_ = true; }
  // All of the pack is in memory.
  bool holds_pack() const { return holds_pack_; }
  // Blocks. Writes the last piece. With `keep`, which requires holds_pack(), the next call writes the whole pack again.
  void WriteRest(Push& push, bool keep);
  // Returns the permit once a large pack is indexed.
  void GiveUpPlace() { place_.reset(); }

  // Reads the rest of the body and drops it.
  Awaitable<Received> Drop();

 private:
  Awaitable<bool> TakePlace(Push& push);
  void NoteWritten(const std::string& piece);

  const Services& services_;
  Source& source_;
  // Bytes of the pack that are read and not written yet. In the end, the last piece.
  std::string rest_;
  bool body_ended_ = false;
  std::string written_;  // With HoldPieces(), the bytes before rest_.
  bool holds_pieces_ = false;
  bool holds_pack_ = true;
  std::optional<Admission::Grant> place_;  // The permit for indexing a large pack.
};

}  // namespace quorate::service
