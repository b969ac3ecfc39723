#include "service/push/pack_intake.h"

#include <utility>

#include "net/hop.h"

namespace quorate::service {
namespace {

// Small reads are gathered up to this size, because a hop to the pool costs more than a copy.
constexpr std::size_t kGatherBytesMax = 256 << 10;
constexpr std::size_t kHeldPackBytesMax = 1 << 20;

}  // namespace

Awaitable<PackIntake::Received> PackIntake::ReadPack(Push& push) {
  std::string gathered;
  while (!body_ended_) {
    if (push.unpack_failed() || push.repeated() || !push.request().expects_pack()) {
      place_.reset();  // The rest will not be indexed.
      co_return co_await Drop();
    }
    Result<std::string_view> piece = co_await source_.Read();
    if (!piece) {
      co_return Received::kBrokenOff;
    }
    body_ended_ = piece->empty();
    gathered += *piece;
    if (gathered.size() < kGatherBytesMax) {
      continue;
    }
    const bool may_write = co_await TakePlace(push);
    if (!may_write) {
      continue;
    }
    // Checks the disk for every piece: this pack and others may use up the space that the log
    // needs.
    auto write = [this, &push, &gathered] {
      if (const Status writable = services_.deps.node.repositories().CheckWritable(); writable) {
        push.WritePack(gathered);
      } else {
        push.RefuseAll(writable.error());
      }
      return true;
    };
    co_await net::OnPool(services_.deps.git, std::move(write));
    NoteWritten(gathered);
    gathered.clear();
  }
  rest_ = std::move(gathered);
  co_return Received::kWhole;
}

void PackIntake::WriteRest(Push& push, bool keep) {
  push.WritePack(rest_);
  std::string written = std::exchange(written_, {});
  if (keep) {
    rest_.insert(0, written);
  } else {
    std::string().swap(rest_);
  }
}

void PackIntake::NoteWritten(const std::string& piece) {
  holds_pack_ = holds_pack_ && holds_pieces_ && written_.size() + piece.size() <= kHeldPackBytesMax;
  if (holds_pack_) {
    written_ += piece;
  } else {
    std::string().swap(written_);  // Frees the memory.
  }
}

Awaitable<PackIntake::Received> PackIntake::Drop() {
  std::uint64_t dropped = 0;
  while (!body_ended_) {
    const Result<std::string_view> piece = co_await source_.Read();
    if (!piece) {
      co_return Received::kBrokenOff;
    }
    body_ended_ = piece->empty();
    dropped += piece->size();
    if (dropped > services_.options.refused_pack_bytes_max) {
      source_.StopReading();
      co_return Received::kTooMuchLeft;
    }
  }
  co_return Received::kWhole;
}

// Indexing a pack of this size needs a permit. If there is none, refuses the push and returns false.
Awaitable<bool> PackIntake::TakePlace(Push& push) {
  if (!place_.has_value()) {
    Result<Admission::Grant> place = co_await services_.admission.Admit(
        WorkClass::kPushProcess, source_.client(), std::stop_token());
    if (!place) {
      push.RefuseAll(place.error());
      co_return false;
    }
    place_.emplace(std::move(*place));
  }
  co_return true;
}

}  // namespace quorate::service
