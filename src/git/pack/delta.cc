#include "git/pack/delta.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

namespace quorate::git {
namespace {

Error Bad(std::string_view what) {
  return {Code::kInvalidArgument, "bad delta: " + std::string(what)};
}

// Seven bits a byte, lowest first.
std::optional<std::uint64_t> TakeSize(std::string_view& rest, Padding padding) {
  constexpr int kShiftMax = 56;
  std::uint64_t size = 0;
  for (int shift = 0; !rest.empty(); shift = std::min(shift, kShiftMax) + 7) {
    const auto byte = static_cast<std::uint8_t>(rest.front());
    rest.remove_prefix(1);
    if (shift <= kShiftMax) {
      size |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    } else if (padding == Padding::kRefused || (byte & 0x7f) != 0) {
      break;
    }
    // For Git, the end of the delta also ends a number.
    if ((byte & 0x80) == 0 || (rest.empty() && padding == Padding::kAccepted)) {
      return size;
    }
  }
  return std::nullopt;
}

struct Copy {
  std::size_t offset = 0;
  std::size_t size = 0;
};

// The low bits of `opcode` select the following bytes of offset (4) and size (3).
std::optional<Copy> TakeCopy(std::uint8_t opcode, std::string_view& rest) {
  Copy copy;
  for (unsigned int i = 0; i < 7; ++i) {
    if ((opcode & (1U << i)) == 0) {
      continue;
    }
    if (rest.empty()) {
      return std::nullopt;
    }
    const std::size_t byte = static_cast<std::uint8_t>(rest.front());
    rest.remove_prefix(1);
    if (i < 4) {
      copy.offset |= byte << (8 * i);
    } else {
      copy.size |= byte << (8 * (i - 4));
    }
  }
  if (copy.size == 0) {
    copy.size = 0x10000;
  }
  return copy;
}

// Calls `take` with each piece of the target. `take` returns a Status.
Status ForEachPiece(std::string_view base, const Delta& delta, const auto& take) {
  if (delta.base_size != base.size()) {
    return Bad("it is for a base of another size");
  }
  std::uint64_t missing = delta.target_size;
  for (std::string_view rest = delta.instructions; !rest.empty();) {
    const auto opcode = static_cast<std::uint8_t>(rest.front());
    rest.remove_prefix(1);
    std::string_view piece;
    if ((opcode & 0x80) != 0) {
      const std::optional<Copy> copy = TakeCopy(opcode, rest);
      if (!copy || copy->offset > base.size() || copy->size > base.size() - copy->offset) {
        return Bad("it copies from outside its base");
      }
      piece = base.substr(copy->offset, copy->size);
    } else {
      if (opcode == 0 || opcode > rest.size()) {
        return Bad(opcode == 0 ? "it has a reserved instruction" : "it is cut off");
      }
      piece = rest.substr(0, opcode);
      rest.remove_prefix(opcode);
    }
    if (piece.size() > missing) {
      return Bad("its result is larger than declared");
    }
    missing -= piece.size();
    QUORATE_TRY(take(piece));
  }
  return missing == 0 ? Ok() : Status(Bad("its result is smaller than declared"));
}

// Appends the instructions of a delta.
class DeltaWriter {
 public:
  DeltaWriter(std::size_t base_size, std::size_t target_size) {
    AppendSize(base_size);
    AppendSize(target_size);
  }

  void Insert(std::string_view bytes) {
    constexpr std::size_t kInsertMax = 127;
    for (std::size_t at = 0; at < bytes.size(); at += kInsertMax) {
      const std::string_view piece = bytes.substr(at, kInsertMax);
      delta_ += static_cast<char>(piece.size());
      delta_ += piece;
    }
  }

  void CopyFromBase(std::size_t offset, std::size_t size) {
    constexpr std::size_t kCopyMax = 0xffff;  // Git writes no longer ones into packs of version 2.
    for (std::size_t at = 0; at < size; at += kCopyMax) {
      const std::uint64_t fields = (offset + at) | std::uint64_t{std::min(kCopyMax, size - at)}
                                                       << 32;
      const std::size_t opcode_at = delta_.size();
      unsigned opcode = 0x80;
      delta_ += '\0';
      for (unsigned i = 0; i < 6; ++i) {
        if (const auto byte = static_cast<char>(fields >> (8 * i)); byte != 0) {
          opcode |= 1U << i;
          delta_ += byte;
        }
      }
      delta_[opcode_at] = static_cast<char>(opcode);
    }
  }

  std::size_t size() const { return delta_.size(); }
  std::string Finish() { return std::move(delta_); }

 private:
  void AppendSize(std::size_t size) {
    for (; size >= 0x80; size >>= 7) {
      delta_ += static_cast<char>(size | 0x80);
    }
    delta_ += static_cast<char>(size);
  }

  std::string delta_;
};

constexpr std::size_t kBlockBytes = 16;

// Finds the aligned blocks of a base by their content. Of blocks with one hash it keeps the first.
class BlockIndex {
 public:
  // Indexes the bytes from `begin` to `end`.
  BlockIndex(std::string_view base, std::size_t begin, std::size_t end)
      : base_(base), offsets_(std::bit_ceil(4 * ((end - begin) / kBlockBytes) + 1), kNoBlock) {
    for (std::size_t at = begin; at + kBlockBytes <= end; at += kBlockBytes) {
      std::uint32_t& offset = offsets_[SlotOf(&base[at])];
      offset = std::min(offset, static_cast<std::uint32_t>(at));
    }
  }

  // Returns where the base has the kBlockBytes at `block`.
  std::optional<std::size_t> Find(const char* block) const {
    const std::uint32_t offset = offsets_[SlotOf(block)];
    const bool found = offset != kNoBlock && std::memcmp(&base_[offset], block, kBlockBytes) == 0;
    return found ? std::optional<std::size_t>(offset) : std::nullopt;
  }

 private:
  static constexpr std::uint32_t kNoBlock = 0xffffffff;

  std::size_t SlotOf(const char* block) const {
    constexpr std::uint64_t kMixer = 0x9e3779b97f4a7c15;
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    std::memcpy(&low, block, sizeof(low));
    std::memcpy(&high, block + sizeof(low), sizeof(high));
    return ((std::rotl(low * kMixer, 31) ^ high) * kMixer >> 32) & (offsets_.size() - 1);
  }

  const std::string_view base_;
  std::vector<std::uint32_t> offsets_;
};

std::size_t CommonPrefix(std::string_view a, std::string_view b) {
  constexpr std::size_t kStride = 32;
  const std::size_t most = std::min(a.size(), b.size());
  std::size_t size = 0;
  while (size + kStride <= most && std::memcmp(&a[size], &b[size], kStride) == 0) {
    size += kStride;
  }
  while (size < most && a[size] == b[size]) {
    ++size;
  }
  return size;
}

std::size_t CommonSuffix(std::string_view a, std::string_view b) {
  return static_cast<std::size_t>(std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first -
                                  a.rbegin());
}

}  // namespace

Result<std::uint64_t> DeltaTargetSize(std::string_view delta) {
  return QUORATE_TRY(ParseDelta(delta)).target_size;
}

// Most changes are small, so only the bytes between the common beginning and end are indexed.
std::optional<std::string> ComputeDelta(std::string_view base, std::string_view target,
                                        std::size_t size_max) {
  const std::size_t prefix = CommonPrefix(base, target);
  const std::size_t suffix = CommonSuffix(base.substr(prefix), target.substr(prefix));
  const BlockIndex blocks(base, prefix, base.size() - suffix);
  DeltaWriter delta(base.size(), target.size());
  delta.CopyFromBase(0, prefix);
  std::string_view rest = target.substr(prefix, target.size() - prefix - suffix);
  std::size_t literal = 0;  // The first bytes of `rest`, which the base lacks.
  while (literal + kBlockBytes <= rest.size()) {
    const std::optional<std::size_t> found = blocks.Find(&rest[literal]);
    if (!found) {
      if (delta.size() + ++literal > size_max) {
        return std::nullopt;
      }
      continue;
    }
    const std::size_t before = CommonSuffix(base.substr(0, *found), rest.substr(0, literal));
    const std::size_t after = CommonPrefix(base.substr(*found), rest.substr(literal));
    delta.Insert(rest.substr(0, literal - before));
    delta.CopyFromBase(*found - before, before + after);
    rest.remove_prefix(std::exchange(literal, 0) + after);
  }
  delta.Insert(rest);
  delta.CopyFromBase(base.size() - suffix, suffix);
  return delta.size() <= size_max ? std::optional(delta.Finish()) : std::nullopt;
}

Result<Delta> ParseDelta(std::string_view delta, Padding padding) {
  const std::optional<std::uint64_t> base_size = TakeSize(delta, padding);
  const std::optional<std::uint64_t> target_size = TakeSize(delta, padding);
  if (!base_size || !target_size) {
    return Bad("its sizes are cut off");
  }
  return Delta{.base_size = *base_size, .target_size = *target_size, .instructions = delta};
}

Status ApplyDelta(std::string_view base, const Delta& delta, const ByteSink& sink) {
  return ForEachPiece(base, delta, sink);
}

Result<std::string> ApplyDelta(std::string_view base, const Delta& delta) {
  std::string target;
  target.reserve(delta.base_size == base.size() ? delta.target_size : 0);
  QUORATE_TRY(ForEachPiece(base, delta, [&target](std::string_view piece) {
    target += piece;
    return Ok();
  }));
  return target;
}

Result<std::string> ApplyDelta(std::string_view base, std::string_view delta,
                               std::size_t size_max) {
  const Delta parsed = QUORATE_TRY(ParseDelta(delta));
  if (parsed.base_size == base.size() && parsed.target_size > size_max) {
    return Error(Code::kResourceExhausted, "a delta's result is too large");
  }
  return ApplyDelta(base, parsed);
}

}  // namespace quorate::git
