#include "objects/internal/fetch/pack_stream.h"

#include <algorithm>
#include <memory>

#include "git/pack/delta.h"
#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"
#include "objects/object_cache.h"

namespace quorate::objects::internal {
namespace {

constexpr std::uint8_t kSentDepthMax = 50;            // As in Git.
constexpr std::size_t kStoredDepthMax = 4095;         // Git writes no longer chains.
constexpr std::uint64_t kEncodedBytesMax = 16 << 20;  // Larger objects are only copied.
constexpr std::uint64_t kWorthADeltaBytes = 128;
constexpr std::uint64_t kPieceWorkBytes = 8 << 20;

Error Vanished(const git::ObjectId& id) {
  return {Code::kNotFound, "object " + id.ToHex() + " does not exist"};
}

// Checking a larger entry would read it from the disk twice. The client checks each object anyway.
bool IsIntact(const PackedForm& form) {
  return form.entry.empty() || form.entry.size() > kEncodedBytesMax ||
         git::Crc32(form.entry) == form.crc;
}

PackedForm Compressed(std::string_view bytes, std::optional<git::ObjectId> base) {
  std::string stream = git::Deflate(bytes);
  stream.shrink_to_fit();
  const auto owner = std::make_shared<const std::string>(std::move(stream));
  return {.stream = *owner, .size = bytes.size(), .base = base, .owner = owner};
}

}  // namespace

// The base of a stored delta goes first. Two packs may have deltas on each other, so an open item is not a base.
Status PackStream::Plan() {
  places_.resize(items_.list.size());
  const auto waits = [this](Index item) {
    return items_.list[item].is_sent && places_[item].stage == Stage::kWaiting;
  };
  std::vector<Step> open;
  for (Index item = 0; item < items_.list.size(); ++item) {
    for (std::optional<Index> next = item; next && waits(*next); next = open.back().base) {
      open.push_back(QUORATE_TRY(OpenStep(*next)));
    }
    for (; !open.empty(); open.pop_back()) {
      QUORATE_TRY(PlaceStep(std::move(open.back())));
    }
  }
  return Ok();
}

Result<PackStream::Step> PackStream::OpenStep(Index item) {
  places_[item].stage = Stage::kOpen;
  Step step{.item = item, .stored = QUORATE_TRY(source_.FindForm(items_.list[item].id))};
  if (step.stored && step.stored->base) {
    step.base = items_.Find(*step.stored->base);
  }
  return step;
}

Status PackStream::PlaceStep(Step step) {
  const FetchItems::Item& item = items_.list[step.item];
  if (!IsUsableBase(step.base)) {
    step.base.reset();
    if (step.stored && step.stored->base) {
      step.stored.reset();
    }
    if (!step.stored || step.stored->size >= kWorthADeltaBytes) {
      step.base = IsUsableBase(item.former)  ? item.former
                  : IsUsableBase(item.first) ? item.first
                                             : std::nullopt;
    }
    QUORATE_TRY(CheckSize(step));
  }
  places_[step.item] = {
      .stage = Stage::kPlaced,
      .depth = static_cast<std::uint8_t>(step.base ? places_[*step.base].depth + 1 : 0)};
  steps_.push_back(std::move(step));
  return Ok();
}

bool PackStream::IsUsableBase(std::optional<Index> base) const {
  if (!base || !items_.list[*base].is_sent) {
    return base && options_.thin;
  }
  return places_[*base].stage == Stage::kPlaced && places_[*base].depth < kSentDepthMax;
}

// For an object that is not copied as a delta.
Status PackStream::CheckSize(const Step& step) {
  const git::ObjectId& id = items_.list[step.item].id;
  std::uint64_t size = 0;
  if (step.stored) {
    size = step.base ? step.stored->size : 0;
  } else if (!source_.cache().forms.Find({id, id})) {
    const std::optional<ObjectHead> head = QUORATE_TRY(source_.FindHead(id));
    if (!head) {
      return Vanished(id);
    }
    size = head->deltas > kStoredDepthMax ? kEncodedBytesMax + 1
                                          : std::max(head->size, head->base_size);
  }
  return size <= kEncodedBytesMax
             ? Ok()
             : Status(Error(Code::kInvalidArgument,
                            "object " + id.ToHex() + " is too expensive to compress"));
}

Result<std::string_view> PackStream::Next(std::size_t bytes) {
  piece_.clear();
  work_ = 0;
  if (written_ == 0) {
    piece_ = git::PackHead(static_cast<std::uint32_t>(steps_.size()));
  }
  const auto has_more = [this] { return !current_.stream.empty() || next_step_ < steps_.size(); };
  while (has_more() && piece_.size() < bytes && work_ < kPieceWorkBytes) {
    if (current_.stream.empty()) {
      const Index item = steps_[next_step_].item;
      BeginEntry(item, QUORATE_TRY(FormOf(std::move(steps_[next_step_++]))));
    }
    const std::string_view part = current_.stream.substr(0, bytes - std::min(bytes, piece_.size()));
    piece_ += part;
    current_.stream.remove_prefix(part.size());
  }
  hasher_.Update(piece_);
  written_ += piece_.size();
  done_ = !has_more();
  if (done_) {
    piece_ += hasher_.Finish();
  }
  return std::string_view(piece_);
}

void PackStream::BeginEntry(Index item, PackedForm form) {
  const std::uint64_t offset = written_ + piece_.size();
  places_[item].offset = offset;
  const std::optional<Index> base = form.base ? items_.Find(*form.base) : std::nullopt;
  if (!base) {
    piece_ += git::EntryHead(static_cast<int>(items_.list[item].type), form.size);
  } else if (options_.offset_deltas && items_.list[*base].is_sent) {
    piece_ += git::EntryHead(git::kOffsetDelta, form.size);
    piece_ += git::DeltaDistance(offset - places_[*base].offset);
  } else {
    piece_ += git::EntryHead(git::kReferenceDelta, form.size);
    piece_ += form.base->raw();
  }
  current_ = std::move(form);
}

// If the stored entry is damaged, another pack may have a sound copy.
Result<PackedForm> PackStream::FormOf(Step step) {
  const git::ObjectId& id = items_.list[step.item].id;
  const bool is_delta = step.stored && step.stored->base;
  if (step.base && !is_delta) {
    PackedForm delta = QUORATE_TRY(Encode(id, items_.list[*step.base].id));
    if (!delta.stream.empty()) {
      return delta;
    }
  }
  return step.stored && IsIntact(*step.stored) ? *std::move(step.stored) : Encode(id, id);
}

// Returns the whole object if `base` is `id`. Otherwise returns a delta, or an empty stream if none pays.
Result<PackedForm> PackStream::Encode(const git::ObjectId& id, const git::ObjectId& base) {
  if (std::optional<PackedForm> known = source_.cache().forms.Find({id, base})) {
    return *std::move(known);
  }
  const std::optional<SharedObject> object = QUORATE_TRY(ReadChecked(id));
  if (!object) {
    return Vanished(id);
  }
  PackedForm form;
  if (base == id) {
    form = Compressed(object->content, std::nullopt);
  } else if (const auto former = ReadChecked(base); former && former->has_value()) {
    const std::size_t size_max = object->content.size() / 2;
    if (const std::optional<std::string> delta =
            git::ComputeDelta((*former)->content, object->content, size_max)) {
      form = Compressed(*delta, base);
    }
  }
  source_.cache().forms.Insert({id, base}, form, form.stream.size());
  return form;
}

// All repositories share the cache, so only what hashes to its name may enter it.
Result<std::optional<SharedObject>> PackStream::ReadChecked(const git::ObjectId& id) {
  std::optional<SharedObject> object = QUORATE_TRY(source_.Find(id, kEncodedBytesMax));
  if (object && !git::HashesTo(id, object->type, object->content)) {
    return Error(Code::kCorruption, "object " + id.ToHex() + " does not hash to its name");
  }
  work_ += object ? object->content.size() + object->work : 0;
  return object;
}

}  // namespace quorate::objects::internal
