#include "objects/internal/read/pack_view.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "git/pack/delta.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {
namespace {

// Git makes no deltas of larger objects (core.bigFileThreshold).
constexpr std::uint64_t kDeltaBaseBytesMax = 512 << 20;
constexpr std::size_t kKeptLinks = 6;
constexpr std::uint64_t kLinkWork = 1024;  // What a tiny delta costs, in bytes of a large one.

Error BadEntry(std::string what) {
  return {Code::kCorruption, std::move(what)};
}

// The parsers blame their input, which here is the disk.
template <class T>
Result<T> AsStored(Result<T> result) {
  if (!result && result.error().code() == Code::kInvalidArgument) {
    return BadEntry(result.error().message());
  }
  return result;
}

Error LinkTooLarge() {
  return {Code::kResourceExhausted, "a delta or its base is too large"};
}

SharedObject ObjectOf(git::ObjectType type, git::HeldBytes content) {
  return {.type = type, .content = content.bytes, .owner = std::move(content.owner)};
}

std::string_view BodyOf(const git::PackIndex& index, std::string_view pack) {
  const std::string_view checksum = index.pack_checksum();
  const Result<git::PackHeader> header = git::ParsePackHeader(pack);
  const bool fits = header && header->objects == index.names().count() && pack.ends_with(checksum);
  return fits ? pack.substr(0, pack.size() - checksum.size()) : "";
}

std::uint64_t NextPackSerial() {
  static std::atomic<std::uint64_t> next = 0;
  return next.fetch_add(1, std::memory_order_relaxed);
}

}  // namespace

Result<std::uint64_t> SizeOfObject(std::string_view body, const git::PackEntry& entry) {
  if (entry.type) {
    return entry.size;
  }
  // libdeflate inflates a short stream in less time than zlib needs to begin.
  constexpr std::uint64_t kShortBytes = 2048;
  const std::string_view stream = body.substr(entry.stream_at);
  const std::string head = QUORATE_TRY(
      AsStored(entry.size <= kShortBytes ? git::InflateStored(stream, entry.size)
                                         : git::InflateHead(stream, git::kDeltaHeadBytesMax)));
  return AsStored(git::DeltaTargetSize(head));
}

PackView::PackView(git::ObjectFormat format, const git::PackIndex& index, std::string_view pack,
                   ObjectCache& cache)
    : format_(format),
      index_(index),
      body_(BodyOf(index, pack)),
      cache_(cache),
      serial_(NextPackSerial()) {
}

Result<PackView::Link> PackView::LinkAt(std::uint64_t offset) const {
  if (body_.empty()) {
    return BadEntry("the pack does not match its index");
  }
  return Link{offset, QUORATE_TRY(AsStored(git::ParsePackEntry(format_, body_, offset)))};
}

// `depth` counts the deltas before this one. A stored pack has the bases of all its deltas.
Result<std::uint64_t> PackView::BaseOffset(const git::PackEntry& delta, std::size_t depth) const {
  if (depth >= names().count()) {
    return BadEntry("its deltas form a cycle");
  }
  if (delta.base_at) {
    return *delta.base_at;
  }
  const std::optional<std::uint32_t> position = names().Find(*delta.base_id);
  if (!position) {
    return BadEntry("the base of its delta is missing");
  }
  return index_.OffsetAt(*position);
}

Result<ObjectHead> PackView::HeadAt(std::uint32_t position) const {
  Link link = QUORATE_TRY(LinkAt(index_.OffsetAt(position)));
  const std::uint64_t size = QUORATE_TRY(SizeOfObject(body_, link.entry));
  std::size_t deltas = 0;
  for (; !link.entry.type; ++deltas) {
    link = QUORATE_TRY(LinkAt(QUORATE_TRY(BaseOffset(link.entry, deltas))));
  }
  return ObjectHead{*link.entry.type, size, deltas, deltas == 0 ? 0 : link.entry.size};
}

Result<SharedObject> PackView::ObjectAt(std::uint32_t position, std::uint64_t size_max,
                                        const git::ContentMemory& memory) const {
  const Link link = QUORATE_TRY(LinkAt(index_.OffsetAt(position)));
  std::optional<SharedObject> known = cache_.contents.Find({serial_, link.offset});
  const std::uint64_t size =
      known ? known->content.size() : QUORATE_TRY(SizeOfObject(body_, link.entry));
  if (size > size_max) {
    return ObjectTooLarge(names().At(position), size_max);
  }
  return known ? *std::move(known) : Resolve(link, std::max(size_max, kDeltaBaseBytesMax), memory);
}

// Follows the deltas down to a whole or cached object, and applies them on the way back.
Result<SharedObject> PackView::Resolve(Link link, std::uint64_t bytes_max,
                                       const git::ContentMemory& memory) const {
  const auto inflate = [&](const git::PackEntry& entry) {
    return entry.size > bytes_max
               ? Result<git::HeldBytes>(LinkTooLarge())
               : AsStored(memory.Inflate(body_.substr(entry.stream_at), entry.size));
  };
  // A file is seldom read twice, unless others build on it. The cache takes nothing that was spilled.
  const auto remember = [&](std::uint64_t offset, const SharedObject& object, bool is_base) {
    if ((is_base || object.type != git::ObjectType::kBlob) &&
        object.content.size() <= memory.bytes_max) {
      cache_.contents.Insert({serial_, offset}, object, object.content.size());
    }
  };
  std::vector<Link> deltas;
  std::optional<SharedObject> object;
  while (!object && !link.entry.type) {
    deltas.push_back(link);
    link = QUORATE_TRY(LinkAt(QUORATE_TRY(BaseOffset(link.entry, deltas.size() - 1))));
    object = cache_.contents.Find({serial_, link.offset});
  }
  std::uint64_t work = 0;
  if (!object) {
    work = deltas.empty() ? 0 : link.entry.size;
    object = ObjectOf(*link.entry.type, QUORATE_TRY(inflate(link.entry)));
    remember(link.offset, *object, !deltas.empty());
  }
  for (; !deltas.empty(); deltas.pop_back()) {
    const git::HeldBytes inflated = QUORATE_TRY(inflate(deltas.back().entry));
    const std::string_view delta = inflated.bytes;
    const git::Delta parsed = QUORATE_TRY(AsStored(git::ParseDelta(delta)));
    if (parsed.base_size == object->content.size() && parsed.target_size > bytes_max) {
      return LinkTooLarge();
    }
    object = ObjectOf(object->type, QUORATE_TRY(AsStored(memory.Apply(object->content, parsed))));
    work += delta.size() + kLinkWork + (deltas.size() > 1 ? object->content.size() : 0);
    const bool is_costly = 4 * delta.size() >= object->content.size();  // To inflate again.
    // Fresh memory costs more than applying a few deltas again, so most links of a long chain are not kept.
    if (deltas.size() <= 2 || deltas.size() % kKeptLinks == 0 || is_costly) {
      remember(deltas.back().offset, *object, deltas.size() > 1);
    }
  }
  object->work = work;
  return *std::move(object);
}

Result<PackedForm> PackView::FormAt(std::uint32_t position) const {
  const Link link = QUORATE_TRY(LinkAt(index_.OffsetAt(position)));
  const std::size_t next = QUORATE_TRY(RankOf(link.offset)) + 1;
  const std::uint64_t end =
      next < by_offset_.size() ? index_.OffsetAt(by_offset_[next]) : body_.size();
  if (end <= link.entry.stream_at || end > body_.size()) {
    return BadEntry("the index has a wrong offset");
  }
  PackedForm form{.stream = body_.substr(link.entry.stream_at, end - link.entry.stream_at),
                  .size = link.entry.size,
                  .base = link.entry.base_id,
                  .entry = body_.substr(link.offset, end - link.offset),
                  .crc = index_.CrcAt(position)};
  if (link.entry.base_at) {
    const std::size_t rank = QUORATE_TRY(RankOf(*link.entry.base_at));
    form.base = names().At(by_offset_[rank]);
  }
  return form;
}

// Returns how many entries begin before the one at `offset`.
Result<std::size_t> PackView::RankOf(std::uint64_t offset) const {
  std::call_once(sorted_, [this] {
    std::vector<std::pair<std::uint64_t, std::uint32_t>> entries(names().count());
    for (std::uint32_t position = 0; position < entries.size(); ++position) {
      entries[position] = {index_.OffsetAt(position), position};
    }
    std::ranges::sort(entries);
    by_offset_.reserve(entries.size());
    for (const auto& entry : entries) {
      by_offset_.push_back(entry.second);
    }
  });
  const auto found = std::ranges::partition_point(
      by_offset_, [&](std::uint32_t position) { return index_.OffsetAt(position) < offset; });
  if (found == by_offset_.end() || index_.OffsetAt(*found) != offset) {
    return BadEntry("the base of its delta is missing");
  }
  return static_cast<std::size_t>(found - by_offset_.begin());
}

}  // namespace quorate::objects::internal
