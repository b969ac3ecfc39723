#include "git/pack/pack_end.h"

#include <zlib.h>

#include <array>

#include "base/bytes.h"
#include "base/check.h"
#include "git/pack/pack_format.h"

namespace quorate::git {
namespace {

constexpr char kMore = '\x80';  // Another byte of a number follows.

Error NoPack() {
  return {Code::kInvalidArgument, "the commands of the push are not followed by a pack"};
}

}  // namespace

struct PackEnd::Inflater {
  Inflater() { QUORATE_CHECK(inflateInit(&stream) == Z_OK); }
  ~Inflater() { inflateEnd(&stream); }
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  z_stream stream{};
  std::array<unsigned char, 64 << 10> dropped{};  // What comes out is not needed.
};

PackEnd::PackEnd(std::size_t hash_bytes)
    : hash_bytes_(hash_bytes),
      left_(git::kPackHeaderSize),
      inflater_(std::make_unique<Inflater>()) {
}

PackEnd::~PackEnd() = default;

Result<std::size_t> PackEnd::Feed(std::string_view bytes) {
  std::size_t used = 0;
  while (used < bytes.size() && !reached()) {
    if (state_ == State::kData) {
      used += QUORATE_TRY(Inflate(bytes.substr(used)));
    } else {
      QUORATE_TRY(Take(bytes[used]));
      ++used;
    }
  }
  return used;
}

void PackEnd::Expect(State next, std::size_t bytes) {
  state_ = next;
  left_ = bytes;
}

void PackEnd::EndObject() {
  if (objects_ == 0) {
    Expect(State::kChecksum, hash_bytes_);
    return;
  }
  objects_ -= 1;
  first_size_byte_ = true;
  state_ = State::kSize;
}

Status PackEnd::Take(char byte) {
  switch (state_) {
    case State::kHeader:
      header_ += byte;
      if (--left_ == 0) {
        if (!header_.starts_with(git::kPackSignature)) {
          return NoPack();
        }
        objects_ = ReadBigEndian32(std::string_view(header_).substr(8));
        EndObject();
      }
      return Ok();
    case State::kSize:
      if (std::exchange(first_size_byte_, false)) {
        kind_ = (static_cast<unsigned char>(byte) >> 4) & 7;
      }
      if ((byte & kMore) == 0) {
        const bool has_base = kind_ == git::kOffsetDelta || kind_ == git::kReferenceDelta;
        Expect(has_base ? State::kBase : State::kData, hash_bytes_);
      }
      return Ok();
    case State::kBase:  // An object id, or a number.
      if (kind_ == git::kReferenceDelta ? --left_ == 0 : (byte & kMore) == 0) {
        state_ = State::kData;
      }
      return Ok();
    case State::kChecksum:
      if (--left_ == 0) {
        state_ = State::kEnded;
      }
      return Ok();
    case State::kData:
    case State::kEnded:
      break;
  }
  QUORATE_CHECK(false);
}

Result<std::size_t> PackEnd::Inflate(std::string_view bytes) {
  z_stream& stream = inflater_->stream;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(std::min<std::size_t>(bytes.size(), 1 << 30));
  const std::size_t given = stream.avail_in;
  int result = Z_OK;
  while (result == Z_OK && stream.avail_in > 0) {
    stream.next_out = inflater_->dropped.data();
    stream.avail_out = static_cast<uInt>(inflater_->dropped.size());
    result = inflate(&stream, Z_NO_FLUSH);
  }
  if (result == Z_STREAM_END) {
    inflateReset(&stream);
    EndObject();
  } else if (result != Z_OK && result != Z_BUF_ERROR) {
    return NoPack();
  }
  return given - stream.avail_in;
}

}  // namespace quorate::git
