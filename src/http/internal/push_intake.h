// PushIntake: reads the body of a push: first the commands, then the pack. It writes the pack piece
// by piece on the `git` pool. It reads the next piece after the last one was written, so a client
// sends no faster than the disk can write.
//
// Runs on the connection's strand.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "git/push_request.h"
#include "http/internal/push.h"
#include "http/internal/services.h"

namespace quorate::http {

class PushIntake {
 public:
  PushIntake(const Services& services, Exchange& exchange)
      : services_(services), exchange_(exchange) {}

  // Reads the commands. Fails like RequestBody::Read() and PushRequestParser::Feed().
  Awaitable<Result<git::PushRequest>> ReadRequest(git::ObjectFormat format,
                                                  git::PushRequestLimits limits);

  enum class Received : std::uint8_t {
    kWhole,
    kBrokenOff,    // The client left or sent too slowly, or the body is malformed.
    kTooMuchLeft,  // A refused push is too long to be read to its end: close the connection.
  };
  // Writes the pack into `push`, except for its last piece. WriteRest() writes that one, so that a
  // single task on the pool can write and check a small pack. If the push is refused or needs no
  // pack, ReadPack() drops the rest of the body.
  Awaitable<Received> ReadPack(Push& push);
  // Nothing of the pack was written yet, because it is small.
  bool holds_pack() const { return !written_; }
  // Blocks. Writes the last piece. Frees it unless `keep` is true, so that it can be written again.
  void WriteRest(Push& push, bool keep);
  // Returns the permit after the process that indexed a large pack has ended.
  void GiveUpPlace() { place_.reset(); }

  // Reads the rest of the body and drops it.
  Awaitable<Received> Drop();

 private:
  Awaitable<bool> TakePlace(Push& push);

  const Services& services_;
  Exchange& exchange_;
  // Bytes of the pack that are read and not written yet. At first those that arrived in the same
  // read as the commands, at the end the last piece.
  std::string begin_;
  bool body_ended_ = false;
  bool written_ = false;
  std::optional<ChildGate::Permit> place_;  // For the process that indexes a large pack.
};

}  // namespace quorate::http
