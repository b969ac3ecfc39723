#include "objects/internal/fetch/pack_stream.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"
#include "objects/damage_watch.h"
#include "objects/internal/read/packed_objects.h"

namespace quorate::objects::internal {
namespace {

constexpr std::uint64_t kPieceWorkBytes = 8 << 20;

}  // namespace

PackStream::PackStream(git::ObjectFormat format, FetchSource& source, FetchItems items,
                       PackPlan plan, bool offset_deltas, git::PackIndexEntries* index)
    : damage_(source.damage()),
      items_(std::move(items)),
      plan_(std::move(plan)),
      offset_deltas_(offset_deltas),
      index_(index),
      encoder_(source, std::max(plan_.unpacked_bytes_max, kCheckedEntryBytesMax)),
      hasher_(format) {
}

Result<std::string_view> PackStream::Next(std::size_t bytes) {
  piece_.clear();
  const std::uint64_t work_max = encoder_.work() + kPieceWorkBytes;
  if (written_ == 0) {
    piece_ = git::PackHead(items_.sent.Count());
  }
  const auto has_more = [this] { return !current_.stream.empty() || !plan_.steps.empty(); };
  while (has_more() && piece_.size() < bytes && encoder_.work() < work_max) {
    Status written = Write(bytes);
    QUORATE_TRY(damage_ == nullptr ? std::move(written) : damage_->Reported(std::move(written)));
  }
  hasher_.Update(piece_);
  written_ += piece_.size();
  done_ = !has_more();
  if (done_) {
    piece_ += hasher_.Finish();
  }
  return std::string_view(piece_);
}

// Continues the present entry or begins the next, up to `bytes` in the piece.
Status PackStream::Write(std::size_t bytes) {
  const std::size_t before = piece_.size();
  if (current_.stream.empty()) {
    QUORATE_TRY(BeginEntries(bytes - piece_.size()));
  }
  const std::string_view part = current_.stream.substr(0, bytes - std::min(bytes, piece_.size()));
  piece_ += part;
  current_.stream.remove_prefix(part.size());
  if (indexed_ != nullptr) {
    indexed_->crc = git::Crc32(std::string_view(piece_).substr(before), indexed_->crc);
  }
  if (!running_) {
    return Ok();
  }
  running_->so_far = git::Crc32(part, running_->so_far);
  const RunningCrc crc = *running_;
  if (!current_.stream.empty()) {
    return Ok();
  }
  running_.reset();
  return crc.so_far == crc.expected ? Ok() : Status(WrongCrc(items_.IdOf(crc.item)));
}

// Takes one entry from the plan, or about `bytes` of a run.
Status PackStream::BeginEntries(std::size_t bytes) {
  PackPlan::Step& step = plan_.steps.front();
  NoteOffset(step);
  if (index_ != nullptr) {
    indexed_ = &((*index_)[items_.IdOf(step.item)] = {.offset = offset()});
  }
  const bool is_run = step.in_order && step.way == PackPlan::Way::kCopy;
  std::uint32_t taken = is_run ? TakeUnchanged(step, bytes) : 0;
  if (taken == 0) {
    step.base = is_run ? items_.index()->BaseOf(step.item) : step.base;
    QUORATE_TRY(BeginEntry(step));
    taken = 1;
  }
  step.item += taken;
  step.count -= taken;
  if (step.count == 0) {
    plan_.steps.pop_front();
    unmoved_ = plan_.steps.empty() ? 0 : plan_.steps.front().item;
  }
  return Ok();
}

std::uint32_t PackStream::TakeUnchanged(const PackPlan::Step& run, std::size_t bytes) {
  const BitmapIndex& index = *items_.index();
  const char* const begin = index.BytesOf(run.item).data();
  std::size_t size = 0;
  Item item = run.item;
  for (; item < run.item + run.count && size < bytes && index.BytesOf(item).data() == begin + size;
       ++item) {
    const Item base = index.BaseOf(item);
    const bool fits = base == BitmapIndex::kWhole ||
                      (offset_deltas_ && index.HasDistance(item) && base >= unmoved_);
    const std::string_view entry = index.BytesOf(item);
    if (!fits || entry.size() > kCheckedEntryBytesMax || git::Crc32(entry) != index.CrcOf(item)) {
      break;
    }
    size += entry.size();
  }
  current_.stream = std::string_view(begin, size);
  return item - run.item;
}

Status PackStream::BeginEntry(const PackPlan::Step& step) {
  using Way = PackPlan::Way;
  std::optional<PackedForm> stored = FindStored(step.item);
  if (step.way == Way::kOnVersion || step.way == Way::kOnRelative) {
    const std::uint64_t size_min = step.way == Way::kOnRelative && stored ? 2 * stored->size : 0;
    if (auto delta =
            QUORATE_TRY(encoder_.Delta(items_.IdOf(step.item), items_.IdOf(step.base), size_min))) {
      WriteHead(step.item, step.base, *std::move(delta));
      return Ok();
    }
  }
  const bool is_whole = items_.IsIndexed(step.item)
                            ? items_.index()->BaseOf(step.item) == BitmapIndex::kWhole
                            : stored && !stored->base;
  // If the stored entry is damaged, another pack may have a sound copy.
  if (stored && (is_whole || step.way == Way::kCopy) && MayCopy(step.item, *stored)) {
    WriteHead(step.item, is_whole ? BitmapIndex::kWhole : step.base, *std::move(stored));
  } else {
    WriteHead(step.item, BitmapIndex::kWhole, QUORATE_TRY(encoder_.Whole(items_.IdOf(step.item))));
  }
  return Ok();
}

void PackStream::WriteHead(Item item, Item base, PackedForm form) {
  if (base == BitmapIndex::kWhole) {
    piece_ += git::EntryHead(static_cast<int>(items_.TypeOf(item)), form.size);
  } else if (offset_deltas_ && items_.sent.Has(base)) {
    const std::uint64_t distance = offset() - OffsetOf(base);
    piece_ += git::EntryHead(git::kOffsetDelta, form.size);
    piece_ += git::DeltaDistance(distance);
  } else {
    piece_ += git::EntryHead(git::kReferenceDelta, form.size);
    piece_ += items_.IdOf(base).raw();
  }
  current_ = std::move(form);
}

// For an indexed item, the result has no base and no owner.
std::optional<PackedForm> PackStream::FindStored(Item item) const {
  if (!items_.IsIndexed(item)) {
    return plan_.stored[item - items_.indexed()];
  }
  const Result<git::PackEntry> entry = items_.index()->ParseEntry(item);
  if (!entry) {
    return std::nullopt;
  }
  return PackedForm{.stream = items_.index()->BytesOf(item).substr(entry->stream_at),
                    .size = entry->size,
                    .entry = items_.index()->BytesOf(item),
                    .crc = items_.index()->CrcOf(item)};
}

// Checks the entry, or begins to. An object in memory has none.
bool PackStream::MayCopy(Item item, const PackedForm& stored) {
  if (stored.entry.size() > kCheckedEntryBytesMax) {
    const std::string_view head =
        stored.entry.substr(0, stored.entry.size() - stored.stream.size());
    running_ = RunningCrc{.item = item, .expected = stored.crc, .so_far = git::Crc32(head)};
    return true;
  }
  const bool is_intact = stored.entry.empty() || git::Crc32(stored.entry) == stored.crc;
  if (!is_intact && damage_ != nullptr) {
    damage_->Report(WrongCrc(items_.IdOf(item)));
  }
  return is_intact;
}

void PackStream::NoteOffset(const PackPlan::Step& step) {
  if (!offset_deltas_) {
    return;
  }
  if (!step.in_order) {
    offsets_[step.item] = offset();
  } else if (const std::uint64_t shift = offset() - AddressOf(step.item);
             stretches_.empty() || stretches_.back().shift != shift) {
    stretches_.push_back({.first = step.item, .shift = shift});
    unmoved_ = step.item;
  }
}

// REQUIRES: the item was written.
std::uint64_t PackStream::OffsetOf(Item item) const {
  if (const auto found = offsets_.find(item); found != offsets_.end()) {
    return found->second;
  }
  return AddressOf(item) +
         std::prev(std::ranges::upper_bound(stretches_, item, {}, &Stretch::first))->shift;
}

std::uint64_t PackStream::AddressOf(Item item) const {
  return reinterpret_cast<std::uintptr_t>(items_.index()->BytesOf(item).data());
}

}  // namespace quorate::objects::internal
