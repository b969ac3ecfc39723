#include "objects/internal/common/pack_assembler.h"

#include "base/bytes.h"
#include "base/check.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kCountAt = 8;  // In the header of a pack.

}  // namespace

PackAssembler::PackAssembler(git::ObjectFormat format)
    : format_(format), pack_(git::kPackSignature) {
  AppendBigEndian32(pack_, 2);
  AppendBigEndian32(pack_, 0);  // The number of objects, known at the end.
}

void PackAssembler::AddWhole(const git::ObjectId& id, git::ObjectType type, std::uint64_t size,
                             std::string_view stream) {
  Add(id, git::EntryHead(static_cast<int>(type), size), stream);
}

void PackAssembler::AddDelta(const git::ObjectId& id, const git::ObjectId& base, std::uint64_t size,
                             std::string_view stream) {
  QUORATE_CHECK(Contains(base));
  Add(id, git::EntryHead(git::kReferenceDelta, size) + std::string(base.raw()), stream);
}

void PackAssembler::Add(const git::ObjectId& id, std::string_view head, std::string_view stream) {
  const std::size_t offset = pack_.size();
  pack_ += head;
  pack_ += stream;
  const git::PackIndexEntry entry{.offset = offset,
                                  .crc = git::Crc32(std::string_view(pack_).substr(offset))};
  QUORATE_CHECK(entries_.emplace(id, entry).second);
}

PackAssembler::Files PackAssembler::Finish() {
  std::string count;
  AppendBigEndian32(count, static_cast<std::uint32_t>(entries_.size()));
  pack_.replace(kCountAt, count.size(), count);
  Files files;
  files.checksum = git::PackChecksum(format_, pack_);
  pack_ += files.checksum;
  files.pack = std::move(pack_);
  files.index = git::WritePackIndex(format_, entries_, files.checksum);
  return files;
}

}  // namespace quorate::objects::internal
