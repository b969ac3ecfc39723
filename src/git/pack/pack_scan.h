// PackScan is the first pass of the indexer. It reads a pack while that arrives, validates each
// entry, and names the objects that are stored whole. ResolveDeltas() is the second pass.
//
// Pure, except for the caller's visitor. One thread at a time may use it. It holds one buffer of
// PackLimits::buffered_bytes_max, and a ScannedEntry for each entry. See docs/formats/objects.md.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_hasher.h"
#include "git/object/object_id.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"

namespace quorate::git {

struct PackLimits {
  std::uint64_t object_bytes_max = std::numeric_limits<std::uint64_t>::max();
  // Readers must hold trees, commits, tags, deltas, and the bases and results of deltas in memory.
  std::uint64_t held_bytes_max = std::numeric_limits<std::uint64_t>::max();
  Code too_large = Code::kInvalidArgument;   // The code of the error beyond these two limits.
  std::size_t buffered_bytes_max = 1 << 20;  // The scan streams a larger object.
  Padding padding = Padding::kRefused;

  Status CheckSize(std::uint64_t size, bool is_held) const;
};

// How a pack stores one of its objects: a zlib stream.
struct StoredEntry {
  std::size_t offset = 0;          // The offset of the stream in the pack.
  std::size_t length = 0;          // The length of the stream.
  std::uint64_t size = 0;          // The stream inflates to so many bytes: the content, or
  std::optional<ObjectId> base{};  // a delta, which applies to this object.
};

// The views are valid during the call of the visitor.
struct PackObject {
  std::uint32_t position = 0;  // The number of entries before this one.
  ObjectId id;
  ObjectType type = ObjectType::kBlob;
  std::uint64_t size = 0;
  std::optional<std::string_view> content{};  // Only a blob that was streamed has none.
  StoredEntry stored{};
  std::string_view base_content{};  // Empty unless the object is stored as a delta.
};
// The two passes together call the visitor once for each entry. Its error ends the pass.
using OnPackObject = std::function<Status(const PackObject&)>;

struct ScannedEntry {
  static constexpr std::uint32_t kNone = std::numeric_limits<std::uint32_t>::max();

  std::uint64_t offset = 0;
  std::uint32_t crc = 0;
  bool is_delta = false;
  bool was_visited = false;
  // A delta gets these members when it is resolved. Its base stays kNone if that is outside the pack.
  ObjectType type = ObjectType::kBlob;
  ObjectId id{};
  std::uint64_t size = 0;
  std::uint32_t base = kNone;
  std::uint32_t depth = 0;  // The number of deltas between the object and a whole one.
  // These positions link the deltas on one base to a list.
  std::uint32_t first_delta = kNone;
  std::uint32_t next_delta = kNone;
};

struct ScannedPack {
  ObjectFormat format = ObjectFormat::kSha1;
  PackLimits limits{};
  std::deque<ScannedEntry> entries{};
  // Maps each base that deltas name by its id to the first delta of its list.
  absl::flat_hash_map<ObjectId, std::uint32_t> deltas_by_base{};
  std::uint32_t deltas = 0;
  std::uint64_t end = 0;  // The offset of the checksum.

  // Returns the offset after an entry.
  std::uint64_t EndOf(std::uint32_t position) const {
    return position + 1 < entries.size() ? entries[position + 1].offset : end;
  }
};

// Returns the kInvalidArgument of a malformed entry. Passes other errors on.
Error BadEntry(Error error, std::uint64_t offset);

class PackScan {
 public:
  PackScan(ObjectFormat format, const PackLimits& limits, OnPackObject visit);

  // Both functions fail with kInvalidArgument if the pack is damaged or malformed, or has bytes
  // after its end. Call neither after an error or after Finish().
  Status Add(std::string_view bytes);
  Result<ScannedPack> Finish();

  // Returns the number of entries that have begun.
  std::size_t entries() const { return pack_.entries.size(); }
  bool has_all_entries() const { return part_ == Part::kChecksum; }

 private:
  enum class Part : std::uint8_t { kHeader, kHead, kStream, kChecksum };

  Status TakeHeader(std::string_view& bytes);
  Status TakeHead(std::string_view& bytes);
  Status BeginEntry();
  Status LinkToBase(ScannedEntry& entry);
  Status TakeStream(std::string_view& bytes);
  Status EndEntry();
  Status TakeChecksum(std::string_view& bytes);
  void ExpectNextEntry();
  void Consume(std::string_view& bytes, std::size_t count);
  bool is_buffered() const { return head_.type && head_.size <= pack_.limits.buffered_bytes_max; }

  const OnPackObject visit_;
  ScannedPack pack_;
  TrailerCheck trailer_;
  Inflater inflater_;
  Part part_ = Part::kHeader;
  std::uint32_t declared_ = 0;  // The number of entries in the header.
  std::uint64_t consumed_ = 0;  // The bytes of the pack before `gathered_`.
  std::string gathered_;        // The beginning of the header, or of the head of an entry.

  // These members describe the newest entry.
  PackEntry head_;
  std::optional<ObjectHasher> hasher_;  // A delta has none.
  std::uint64_t inflated_ = 0;
  std::string buffer_;
};

}  // namespace quorate::git
