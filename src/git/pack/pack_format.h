// The parts of Git's pack format that the reader and the writer share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

struct evp_md_ctx_st;

namespace quorate::git {

constexpr std::string_view kPackSignature = "PACK";
constexpr std::size_t kPackHeaderSize = 12;

// Returns a kInvalidArgument that begins with "bad pack: ".
Error BadPack(std::string_view what);

struct PackHeader {
  std::uint32_t version = 2;
  std::uint32_t objects = 0;
};

// Parses the first 12 bytes. kInvalidArgument: this is not a pack, or Git writes no such version.
Result<PackHeader> ParsePackHeader(std::string_view bytes);

// `git index-pack` accepts sizes that needless zeros make longer than nine bytes. Git never writes
// them, and the server's readers refuse them, but an archive may have such a pack.
enum class Padding : std::uint8_t { kRefused, kAccepted };

// Smaller kinds of entries are the values of ObjectType.
constexpr int kOffsetDelta = 6;
constexpr int kReferenceDelta = 7;

// Returns the checksum for the end of a pack: the format's hash over everything before it. It
// detects accidents, not attacks.
std::string PackChecksum(ObjectFormat format, std::string_view bytes);

// The same, piece by piece.
class PackHasher {
 public:
  explicit PackHasher(ObjectFormat format);

  void Update(std::string_view bytes);
  // The last call.
  std::string Finish();

 private:
  const std::size_t size_;
  const std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

// Whether a stored object has the name `id`. Faster than HashObject(), because it looks for no collision attack.
bool HashesTo(const ObjectId& id, ObjectType type, std::string_view content);

// The bytes of an entry before its zlib stream.
struct PackEntry {
  std::optional<ObjectType> type{};        // A delta has none.
  std::uint64_t size = 0;                  // Of the inflated stream: the content, or the delta.
  std::optional<std::uint64_t> base_at{};  // The offset of a delta's base, or
  std::optional<ObjectId> base_id{};       // its name.
  std::size_t stream_at = 0;               // The offset of the stream.
};
// `body` is a pack without its checksum. kInvalidArgument: the entry is malformed or cut off.
Result<PackEntry> ParsePackEntry(ObjectFormat format, std::string_view body, std::uint64_t offset);

// PackEntryBytes is the part of a pack that begins with an entry.
struct PackEntryBytes {
  std::string_view bytes;
  std::uint64_t offset = 0;
};
Result<PackEntry> ParsePackEntry(ObjectFormat format, PackEntryBytes part, Padding padding);

// Checks a pack or its index against the checksum at its end, piece by piece.
class TrailerCheck {
 public:
  explicit TrailerCheck(ObjectFormat format);

  void Update(std::string_view bytes);
  // Whether the file that ends here is intact. The last call.
  bool Finish();

 private:
  const std::size_t trailer_size_;
  PackHasher hasher_;
  std::string tail_;  // The last bytes, which may be the checksum.
};

}  // namespace quorate::git
