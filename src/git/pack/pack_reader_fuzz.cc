// The first byte selects the format and the size of the pieces, and the rest is a pack. The test
// reads it once unchanged and once with a correct checksum, so that the code after the check is reached.
// The indexer must find the same objects in memory as in pieces with almost no memory.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "git/pack/delta_resolver.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_reader.h"
#include "git/pack/pack_scan.h"
#include "git/pack/zlib.h"

namespace {

using namespace quorate;       // NOLINT(google-build-using-namespace)
using namespace quorate::git;  // NOLINT(google-build-using-namespace)

constexpr std::size_t kMemoryMax = 1 << 20;
constexpr std::string_view kOutside = "outside";

using Sizes = std::map<ObjectId, std::uint64_t>;

bool IsOutside(const ObjectId& id) {
  return id == HashObject(id.format(), ObjectType::kBlob, kOutside).value();
}

Result<Sizes> ReadInMemory(ObjectFormat format, std::string_view pack) {
  const FindBase find_base = [](const ObjectId& id, std::size_t) -> Result<Object> {
    if (!IsOutside(id)) {
      return Error(Code::kNotFound, "no such object");
    }
    return Object{ObjectType::kBlob, std::string(kOutside)};
  };
  Sizes sizes;
  std::size_t total = 0;
  for (const UnpackedObject& object : QUORATE_TRY(ReadPack(
           format, pack, {.objects_max = 1000, .memory_bytes_max = kMemoryMax}, find_base))) {
    QUORATE_CHECK(HashesTo(object.id, object.type, object.content));
    QUORATE_CHECK(sizes.emplace(object.id, object.content.size()).second);
    total += object.content.size();
  }
  QUORATE_CHECK(total <= kMemoryMax);
  return sizes;
}

Result<HeldBytes> Spill(std::uint64_t size, const ContentMemory::Write& write) {
  std::string bytes;
  QUORATE_TRY(write([&bytes](std::string_view piece) { return bytes += piece, Ok(); }));
  QUORATE_CHECK(bytes.size() == size);
  return HeldBytes::Of(std::move(bytes));
}

Result<Sizes> ReadInPieces(ObjectFormat format, std::string_view pack, std::size_t piece) {
  Sizes sizes;
  const auto visit = [&sizes](const PackObject& object) {
    QUORATE_CHECK(object.content ? HashesTo(object.id, object.type, *object.content)
                                 : object.type == ObjectType::kBlob);
    sizes.emplace(object.id, object.size);
    return Ok();
  };
  const auto find_base = [](const ObjectId& id) -> Result<std::optional<OutsideBase>> {
    return IsOutside(id) ? std::optional(OutsideBase{ObjectType::kBlob, {.bytes = kOutside}})
                         : std::nullopt;
  };
  PackScan scan(format, {.object_bytes_max = kMemoryMax, .buffered_bytes_max = 8}, visit);
  for (std::size_t at = 0; at < pack.size(); at += piece) {
    QUORATE_TRY(scan.Add(pack.substr(at, piece)));
  }
  ScannedPack scanned = QUORATE_TRY(scan.Finish());
  QUORATE_TRY(ResolveDeltas(scanned, pack,
                            {.visit = visit,
                             .find_base = find_base,
                             .memory = {.bytes_max = 8, .spill = Spill},
                             .bases_bytes_max = 8}));
  for (std::uint32_t position = 0; position < scanned.entries.size(); ++position) {
    const ScannedEntry& entry = scanned.entries[position];
    QUORATE_CHECK(sizes.at(entry.id) == entry.size);
    QUORATE_CHECK(entry.crc ==
                  Crc32(pack.substr(entry.offset, scanned.EndOf(position) - entry.offset)));
  }
  return sizes;
}

void Read(ObjectFormat format, std::string_view pack, std::size_t piece) {
  const Result<Sizes> in_memory = ReadInMemory(format, pack);
  if (in_memory || in_memory.error().code() != Code::kResourceExhausted) {
    const Result<Sizes> in_pieces = ReadInPieces(format, pack, piece);
    QUORATE_CHECK(in_memory ? in_pieces && *in_pieces == *in_memory : !in_pieces);
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input(reinterpret_cast<const char*>(data), size);
  if (input.empty()) {
    return 0;
  }
  const ObjectFormat format = (data[0] & 1) != 0 ? ObjectFormat::kSha1 : ObjectFormat::kSha256;
  const std::size_t piece = 1U + (data[0] >> 1);
  input.remove_prefix(1);
  Read(format, input, piece);
  if (input.size() >= RawSize(format)) {
    const std::string body(input.substr(0, input.size() - RawSize(format)));
    Read(format, body + quorate::git::PackChecksum(format, body), piece);
  }
  return 0;
}
