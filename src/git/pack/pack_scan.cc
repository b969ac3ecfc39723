#include "git/pack/pack_scan.h"

#include <algorithm>
#include <span>
#include <utility>

namespace quorate::git {
namespace {

// Without padding, the head of an entry has at most 41 bytes.
constexpr std::size_t kEntryHeadBytesMax = 128;
constexpr std::size_t kStreamedBytesAtOnce = 128 << 10;

}  // namespace

Status PackLimits::CheckSize(std::uint64_t size, bool is_held) const {
  const std::uint64_t limit =
      is_held ? std::min(object_bytes_max, held_bytes_max) : object_bytes_max;
  if (size > limit) {
    return Error(too_large, "an object is larger than " + std::to_string(limit) + " bytes");
  }
  return Ok();
}

Error BadEntry(Error error, std::uint64_t offset) {
  return error.code() == Code::kInvalidArgument
             ? std::move(error).Wrap("bad pack: object at offset " + std::to_string(offset))
             : std::move(error);
}

PackScan::PackScan(ObjectFormat format, const PackLimits& limits, OnPackObject visit)
    : visit_(std::move(visit)), pack_{.format = format, .limits = limits}, trailer_(format) {
}

Status PackScan::Add(std::string_view bytes) {
  trailer_.Update(bytes);
  while (!bytes.empty()) {
    QUORATE_TRY(part_ == Part::kHeader   ? TakeHeader(bytes)
                : part_ == Part::kHead   ? TakeHead(bytes)
                : part_ == Part::kStream ? TakeStream(bytes)
                                         : TakeChecksum(bytes));
  }
  return Ok();
}

Result<ScannedPack> PackScan::Finish() {
  if (part_ == Part::kHead) {
    const PackEntryBytes head{.bytes = gathered_, .offset = consumed_};
    return BadEntry(ParsePackEntry(pack_.format, head, pack_.limits.padding).error(), consumed_);
  }
  if (part_ == Part::kStream) {
    return BadEntry({Code::kInvalidArgument, "data is cut off"}, pack_.entries.back().offset);
  }
  if (part_ == Part::kHeader || consumed_ < pack_.end + RawSize(pack_.format)) {
    return BadPack("it is cut off");
  }
  if (!trailer_.Finish()) {
    return BadPack("its checksum does not match");
  }
  return std::move(pack_);
}

void PackScan::Consume(std::string_view& bytes, std::size_t count) {
  bytes.remove_prefix(count);
  consumed_ += count;
}

void PackScan::ExpectNextEntry() {
  part_ = entries() < declared_ ? Part::kHead : Part::kChecksum;
  pack_.end = consumed_;
}

Status PackScan::TakeHeader(std::string_view& bytes) {
  const std::string_view piece = bytes.substr(0, kPackHeaderSize - gathered_.size());
  gathered_ += piece;
  Consume(bytes, piece.size());
  if (gathered_.size() == kPackHeaderSize) {
    declared_ = QUORATE_TRY(ParsePackHeader(gathered_)).objects;
    gathered_.clear();
    ExpectNextEntry();
  }
  return Ok();
}

Status PackScan::TakeHead(std::string_view& bytes) {
  const std::size_t before = gathered_.size();
  gathered_ += bytes.substr(0, kEntryHeadBytesMax - before);
  Result<PackEntry> head = ParsePackEntry(
      pack_.format, PackEntryBytes{.bytes = gathered_, .offset = consumed_}, pack_.limits.padding);
  if (!head) {
    bytes = {};  // The head may be incomplete.
    return gathered_.size() < kEntryHeadBytesMax
               ? Ok()
               : Status(BadEntry(std::move(head).error(), consumed_));
  }
  head_ = *std::move(head);
  gathered_.resize(head_.stream_at - consumed_);
  bytes.remove_prefix(gathered_.size() - before);
  pack_.entries.push_back({.offset = consumed_, .crc = Crc32(gathered_), .is_delta = !head_.type});
  consumed_ = head_.stream_at;
  gathered_.clear();
  return BeginEntry();
}

Status PackScan::BeginEntry() {
  QUORATE_TRY(pack_.limits.CheckSize(head_.size, head_.type != ObjectType::kBlob));
  part_ = Part::kStream;
  inflater_.Reset();
  inflated_ = 0;
  // One byte more than declared reveals a longer stream.
  const std::size_t needed = is_buffered()
                                 ? head_.size + 1
                                 : std::min<std::uint64_t>(head_.size + 1, kStreamedBytesAtOnce);
  if (buffer_.size() < needed) {
    std::string().swap(buffer_);
    buffer_.resize_and_overwrite(needed, [needed](char*, std::size_t) { return needed; });
  }
  if (!head_.type) {
    return LinkToBase(pack_.entries.back());
  }
  hasher_.emplace(pack_.format).Update(ObjectHeader(*head_.type, head_.size));
  return Ok();
}

Status PackScan::LinkToBase(ScannedEntry& entry) {
  const auto position = static_cast<std::uint32_t>(entries() - 1);
  ++pack_.deltas;
  if (head_.base_id) {
    auto& first =
        pack_.deltas_by_base.try_emplace(*head_.base_id, ScannedEntry::kNone).first->second;
    entry.next_delta = std::exchange(first, position);
    return Ok();
  }
  const auto base =
      std::ranges::lower_bound(pack_.entries, *head_.base_at, {}, &ScannedEntry::offset);
  if (base->offset != *head_.base_at) {
    return BadPack("the base of a delta is not an object of the pack");
  }
  entry.base = static_cast<std::uint32_t>(base - pack_.entries.begin());
  entry.next_delta = std::exchange(base->first_delta, position);
  return Ok();
}

Status PackScan::TakeStream(std::string_view& bytes) {
  ScannedEntry& entry = pack_.entries.back();
  const std::span<char> space = std::span(buffer_).subspan(is_buffered() ? inflated_ : 0);
  Result<Inflater::Step> step = inflater_.Inflate(bytes, space);
  if (!step) {
    return BadEntry(std::move(step).error(), entry.offset);
  }
  entry.crc = Crc32(bytes.substr(0, step->consumed), entry.crc);
  Consume(bytes, step->consumed);
  inflated_ += step->written;
  if (inflated_ > head_.size || (step->has_ended && inflated_ < head_.size)) {
    return BadEntry(NotOfDeclaredSize(), entry.offset);
  }
  if (hasher_) {
    hasher_->Update({space.data(), step->written});
  }
  return step->has_ended ? EndEntry() : Ok();
}

Status PackScan::EndEntry() {
  ScannedEntry& entry = pack_.entries.back();
  ExpectNextEntry();
  if (entry.is_delta) {
    return Ok();
  }
  entry.type = *head_.type;
  entry.size = head_.size;
  entry.id = QUORATE_TRY(hasher_->Finish());
  hasher_.reset();
  if (!is_buffered() && entry.type != ObjectType::kBlob) {
    return Ok();  // The second pass visits it with its content.
  }
  entry.was_visited = true;
  return visit_(
      {.position = static_cast<std::uint32_t>(entries() - 1),
       .id = entry.id,
       .type = entry.type,
       .size = entry.size,
       .content = is_buffered() ? std::optional(std::string_view(buffer_).substr(0, entry.size))
                                : std::nullopt,
       .stored = {
           .offset = head_.stream_at, .length = consumed_ - head_.stream_at, .size = head_.size}});
}

Status PackScan::TakeChecksum(std::string_view& bytes) {
  Consume(bytes, bytes.size());
  return consumed_ > pack_.end + RawSize(pack_.format)
             ? Status(BadPack("there are bytes after its last object"))
             : Ok();
}

}  // namespace quorate::git
