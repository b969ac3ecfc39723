// The first byte selects the format, the rest is a pack. The test reads it once unchanged and once
// with a correct checksum, so that the code after the check is reached. A pack that can be read is also
// completed and indexed.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_index.h"
#include "git/pack/pack_indexing.h"
#include "git/pack/pack_reader.h"
#include "git/pack/zlib.h"

namespace {

using namespace quorate;       // NOLINT(google-build-using-namespace)
using namespace quorate::git;  // NOLINT(google-build-using-namespace)

constexpr std::size_t kMemoryMax = 1 << 20;

// The pack needs no other object, and its index names each entry.
void CheckCompleted(ObjectFormat format, const CompletedPack& completed, std::size_t count) {
  const FindBase no_base = [](const ObjectId&, std::size_t) -> Result<Object> {
    return Error(Code::kNotFound, "no such object");
  };
  const std::string_view pack = completed.pack;
  const auto objects = ReadPack(format, pack, {.objects_max = 1001}, no_base);
  const auto index = PackIndex::Parse(format, completed.index);
  QUORATE_CHECK(objects && objects->size() == count);
  QUORATE_CHECK(index && index->names().count() == count && pack.ends_with(index->pack_checksum()));
  for (const UnpackedObject& object : *objects) {
    const std::uint32_t position = index->names().Find(object.id).value();
    const std::uint64_t offset = index->OffsetAt(position);
    QUORATE_CHECK(ParsePackEntry(format, pack, offset).value().stream_at == object.stored.offset);
    const std::size_t end = object.stored.offset + object.stored.length;
    QUORATE_CHECK(index->CrcAt(position) == Crc32(pack.substr(offset, end - offset)));
  }
}

void Read(ObjectFormat format, std::string_view pack) {
  std::vector<UnpackedObject> bases;
  const FindBase find_base = [&](const ObjectId& id, std::size_t size_max) -> Result<Object> {
    const Object outside{ObjectType::kBlob, "outside"};
    if (id != HashObject(format, outside.type, outside.content).value()) {
      return Error(Code::kNotFound, "no such object");
    }
    if (outside.content.size() > size_max) {
      return Error(Code::kResourceExhausted, "too large");
    }
    bases.push_back({id, outside.type, outside.content});
    return outside;
  };
  const auto objects =
      ReadPack(format, pack, {.objects_max = 1000, .memory_bytes_max = kMemoryMax}, find_base);
  if (!objects) {
    return;
  }
  std::size_t total = 0;
  for (const UnpackedObject& object : *objects) {
    QUORATE_CHECK(object.id == HashObject(format, object.type, object.content).value());
    total += object.content.size();
  }
  QUORATE_CHECK(total <= kMemoryMax);
  if (const auto completed = CompletePack(format, pack, *objects, bases)) {
    CheckCompleted(format, *completed, objects->size() + bases.size());
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input(reinterpret_cast<const char*>(data), size);
  if (input.empty()) {
    return 0;
  }
  const ObjectFormat format = (input[0] & 1) != 0 ? ObjectFormat::kSha1 : ObjectFormat::kSha256;
  input.remove_prefix(1);
  Read(format, input);
  if (input.size() >= RawSize(format)) {
    const std::string body(input.substr(0, input.size() - RawSize(format)));
    Read(format, body + quorate::git::PackChecksum(format, body));
  }
  return 0;
}
