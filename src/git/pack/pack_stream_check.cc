#include "git/pack/pack_stream_check.h"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "git/object/object.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_reader.h"

namespace quorate::git {
namespace {

constexpr std::size_t kNumberBytesMax = 9;
constexpr std::size_t kInflatedAtOnce = 32 << 10;

void EndInflating(z_stream* stream) {
  inflateEnd(stream);
  delete stream;
}

}  // namespace

PackStreamCheck::PackStreamCheck(ObjectFormat format, CheckId check_id)
    : format_(format),
      check_id_(std::move(check_id)),
      id_size_(RawSize(format)),
      stream_(new z_stream(), &EndInflating) {
  QUORATE_CHECK(inflateInit(stream_.get()) == Z_OK);
}

bool PackStreamCheck::Update(std::string_view bytes) {
  while (!bytes.empty() && at_ != Part::kDamaged) {
    if (at_ == Part::kData) {
      at_ = Inflate(bytes);
    } else {
      at_ = Take(bytes.front());
      bytes.remove_prefix(1);
    }
  }
  return at_ != Part::kDamaged;
}

PackStreamCheck::Part PackStreamCheck::Begin(Part part) {
  head_.clear();
  return part == Part::kSize && entries_left_ == 0 ? Part::kTrailer : part;
}

PackStreamCheck::Part PackStreamCheck::Take(char byte) {
  head_ += byte;
  if (at_ == Part::kHeader && head_.size() == kPackHeaderSize) {
    const Result<PackHeader> header = ParsePackHeader(head_);
    entries_left_ = header ? header->objects : 0;
    return Begin(header ? Part::kSize : Part::kDamaged);
  }
  if (at_ == Part::kSize || at_ == Part::kOffset) {
    if ((byte & 0x80) != 0) {
      return head_.size() < kNumberBytesMax ? at_ : Part::kDamaged;
    }
    return Begin(at_ == Part::kSize ? TakeSize() : Part::kData);
  }
  if (at_ == Part::kBase && head_.size() == id_size_) {
    return Begin(Part::kData);
  }
  return at_ == Part::kTrailer && head_.size() > id_size_ ? Part::kDamaged : at_;
}

// Four bits of the first byte, and seven of each other.
PackStreamCheck::Part PackStreamCheck::TakeSize() {
  size_ = static_cast<std::uint64_t>(head_.front() & 0x0f);
  for (std::size_t i = 1; i < head_.size(); ++i) {
    size_ |= static_cast<std::uint64_t>(head_[i] & 0x7f) << (7 * i - 3);
  }
  const int kind = (head_.front() >> 4) & 7;
  if (kind == kOffsetDelta || kind == kReferenceDelta) {
    return kind == kOffsetDelta ? Part::kOffset : Part::kBase;
  }
  if (kind == 0 || kind == kOffsetDelta - 1) {
    return Part::kDamaged;
  }
  if (check_id_) {
    hasher_.emplace(format_).Update(ObjectHeader(static_cast<ObjectType>(kind), size_));
  }
  return Part::kData;
}

PackStreamCheck::Part PackStreamCheck::Inflate(std::string_view& bytes) {
  std::array<Bytef, kInflatedAtOnce> inflated;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  const std::size_t given = std::min(bytes.size(), kInflatedAtOnce);
  // zlib accepts a pointer to const only if it was built that way.
  stream_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream_->avail_in = static_cast<uInt>(given);
  stream_->next_out = inflated.data();
  stream_->avail_out = kInflatedAtOnce;
  const int code = inflate(stream_.get(), Z_NO_FLUSH);
  bytes.remove_prefix(given - stream_->avail_in);
  if (hasher_) {
    hasher_->Update(
        {reinterpret_cast<const char*>(inflated.data()), kInflatedAtOnce - stream_->avail_out});
  }
  if (code != Z_STREAM_END) {
    return code == Z_OK ? Part::kData : Part::kDamaged;
  }
  const bool fits = stream_->total_out == size_ &&
                    (!hasher_ || check_id_(ObjectId::FromRaw(format_, hasher_->Finish()).value()));
  hasher_.reset();
  inflateReset(stream_.get());
  --entries_left_;
  return Begin(fits ? Part::kSize : Part::kDamaged);
}

}  // namespace quorate::git
