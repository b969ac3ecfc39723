#include "git/pack/pack_reader.h"

#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "git/pack/delta.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"

namespace quorate::git {
namespace {

Error BadPack(std::string what) {
  return {Code::kInvalidArgument, "bad pack: " + std::move(what)};
}

struct Entry {
  std::uint64_t offset = 0;
  std::optional<ObjectType> type;        // Of a delta: once resolved.
  std::string data;                      // Content; of an unresolved delta its instructions.
  std::optional<std::uint64_t> base_at;  // Offset of a delta's base, or
  std::optional<ObjectId> base_id;       // its name.
  ObjectId id;                           // Once resolved.
  StoredEntry stored;
  bool repeats = false;  // An earlier entry is the same object.
};

class Unpacking {
 public:
  Unpacking(ObjectFormat format, std::string_view pack, const PackReadLimits& limits,
            const FindBase& find_base)
      : format_(format), pack_(pack), limits_(limits), find_base_(find_base) {}

  Result<std::vector<UnpackedObject>> Run();

 private:
  using Children = std::vector<std::size_t>;

  Status ReadEntries(std::uint32_t count);
  Result<Entry> ReadEntry();

  Status ResolveWithin();
  Status ResolveThin();
  Status Settle(std::size_t index);
  Status SettleDeltas(const Children& children, const ObjectId& base_id, ObjectType type,
                      std::string_view base);
  Status Spread();
  Error Unresolved() const;

  Status Charge(std::size_t bytes);
  std::size_t space() const { return limits_.memory_bytes_max - used_; }

  const ObjectFormat format_;
  const std::string_view pack_;
  const PackReadLimits limits_;
  const FindBase& find_base_;

  std::string_view body_;  // Without the checksum.
  std::size_t at_ = 0;     // How far it was read.
  std::size_t used_ = 0;   // Memory charged.
  std::vector<Entry> entries_;
  std::map<std::uint64_t, Children> by_offset_;  // Unresolved deltas by their base.
  std::map<ObjectId, Children> by_id_;
  std::set<ObjectId> settled_;
  std::vector<std::size_t> fresh_;  // Settled, but the deltas that use them as bases are not.
};

Result<std::vector<UnpackedObject>> Unpacking::Run() {
  const std::size_t checksum_size = RawSize(format_);
  if (pack_.size() < kPackHeaderSize + checksum_size) {
    return BadPack("it is cut off");
  }
  const PackHeader header = QUORATE_TRY(ParsePackHeader(pack_));
  if (header.objects > limits_.objects_max) {
    return Error(Code::kResourceExhausted, "pack has too many objects to unpack in memory");
  }
  body_ = pack_.substr(0, pack_.size() - checksum_size);
  QUORATE_TRY(ReadEntries(header.objects));
  if (at_ != body_.size()) {
    return BadPack("there are bytes after its last object");
  }
  if (PackChecksum(format_, body_) != pack_.substr(body_.size())) {
    return BadPack("its checksum does not match");
  }
  QUORATE_TRY(ResolveWithin());
  QUORATE_TRY(ResolveThin());

  std::vector<UnpackedObject> objects;
  objects.reserve(entries_.size());
  for (Entry& entry : entries_) {
    if (!entry.type) {
      return Unresolved();
    }
    if (!entry.repeats) {
      objects.push_back({entry.id, *entry.type, std::move(entry.data), entry.stored});
    }
  }
  return objects;
}

Status Unpacking::ReadEntries(std::uint32_t count) {
  at_ = kPackHeaderSize;
  for (std::uint32_t i = 0; i < count; ++i) {
    const std::size_t offset = at_;
    Result<Entry> entry = ReadEntry();
    if (!entry) {
      return std::move(entry).error().Wrap("bad pack: object at offset " + std::to_string(offset));
    }
    entries_.push_back(*std::move(entry));
  }
  return Ok();
}

Result<Entry> Unpacking::ReadEntry() {
  Entry entry;
  entry.offset = at_;
  const PackEntry head = QUORATE_TRY(ParsePackEntry(format_, body_, at_));
  at_ = head.stream_at;
  entry.type = head.type;
  entry.base_at = head.base_at;
  entry.base_id = head.base_id;
  if (head.base_at) {
    by_offset_[*head.base_at].push_back(entries_.size());
  } else if (head.base_id) {
    by_id_[*head.base_id].push_back(entries_.size());
  }
  if (head.size > space()) {
    return Error(Code::kResourceExhausted, "pack is too large to unpack in memory");
  }
  Inflated inflated = QUORATE_TRY(InflateExactly(body_.substr(at_), head.size));
  entry.stored = {.offset = at_, .length = inflated.consumed, .size = head.size};
  at_ += inflated.consumed;
  QUORATE_TRY(Charge(head.size));
  entry.data = std::move(inflated.bytes);
  return entry;
}

Status Unpacking::ResolveWithin() {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (!entries_[i].base_at && !entries_[i].base_id) {
      QUORATE_TRY(Settle(i));
      QUORATE_TRY(Spread());
    }
  }
  return Ok();
}

// Resolves deltas whose base is not in the pack. A missing base is not an error yet, because
// another delta may produce it.
Status Unpacking::ResolveThin() {
  const auto bases = by_id_ | std::views::keys | std::ranges::to<std::vector>();
  for (const ObjectId& id : bases) {
    if (!by_id_.contains(id)) {
      continue;  // Resolved meanwhile.
    }
    const Result<Object> base = find_base_(id, space());
    if (!base && base.error().code() == Code::kNotFound) {
      continue;
    }
    if (!base) {
      return base.error();
    }
    QUORATE_TRY(Charge(base->content.size()));
    const Children children = std::move(by_id_.extract(id).mapped());
    QUORATE_TRY(SettleDeltas(children, id, base->type, base->content));
    used_ -= base->content.size();
    QUORATE_TRY(Spread());
  }
  return Ok();
}

// Names the object `entries_[index]`, whose content is complete.
Status Unpacking::Settle(std::size_t index) {
  Entry& entry = entries_[index];
  entry.id = QUORATE_TRY(HashObject(format_, *entry.type, entry.data));
  entry.repeats = !settled_.insert(entry.id).second;  // Deltas may still use it as their base.
  fresh_.push_back(index);
  return Ok();
}

Status Unpacking::SettleDeltas(const Children& children, const ObjectId& base_id, ObjectType type,
                               std::string_view base) {
  for (const std::size_t child : children) {
    Entry& entry = entries_[child];
    Result<std::string> target = ApplyDelta(base, entry.data, space());
    if (!target) {
      return std::move(target).error().Wrap("bad pack: object at offset " +
                                            std::to_string(entry.offset));
    }
    QUORATE_TRY(Charge(target->size()));
    used_ -= entry.data.size();
    entry.data = *std::move(target);
    entry.type = type;
    entry.stored.base = base_id;
    QUORATE_TRY(Settle(child));
  }
  return Ok();
}

// Settles all deltas that are based on fresh objects, then the deltas that are based on those,
// however deep the chains are.
Status Unpacking::Spread() {
  while (!fresh_.empty()) {
    const Entry& base = entries_[fresh_.back()];
    fresh_.pop_back();
    for (const Children& children :
         {by_offset_.contains(base.offset) ? std::move(by_offset_.extract(base.offset).mapped())
                                           : Children{},
          by_id_.contains(base.id) ? std::move(by_id_.extract(base.id).mapped()) : Children{}}) {
      QUORATE_TRY(SettleDeltas(children, base.id, *base.type, base.data));
    }
  }
  return Ok();
}

Error Unpacking::Unresolved() const {
  if (by_id_.empty()) {
    return BadPack("the base of a delta is not an object of the pack");
  }
  return BadPack("unresolved delta: its base " + by_id_.begin()->first.ToHex() + " is missing");
}

Status Unpacking::Charge(std::size_t bytes) {
  if (bytes > space()) {
    return Error(Code::kResourceExhausted, "pack is too large to unpack in memory");
  }
  used_ += bytes;
  return Ok();
}

}  // namespace

Result<PackHeader> ParsePackHeader(std::string_view bytes) {
  if (bytes.size() < kPackHeaderSize || !bytes.starts_with(kPackSignature)) {
    return BadPack("it does not begin as a pack does");
  }
  PackHeader header;
  header.version = ReadBigEndian32(bytes.substr(4));
  header.objects = ReadBigEndian32(bytes.substr(8));
  if (header.version != 2 && header.version != 3) {
    return BadPack("version " + std::to_string(header.version) + " is unknown");
  }
  return header;
}

Result<std::vector<UnpackedObject>> ReadPack(ObjectFormat format, std::string_view pack,
                                             const PackReadLimits& limits,
                                             const FindBase& find_base) {
  return Unpacking(format, pack, limits, find_base).Run();
}

}  // namespace quorate::git
