#include "objects/internal/common/pack_assembler.h"

#include "base/check.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {

// The number of objects is known only at the end.
PackAssembler::PackAssembler(git::ObjectFormat format) : format_(format), pack_(git::PackHead(0)) {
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
  pack_.replace(0, git::kPackHeaderSize,
                git::PackHead(static_cast<std::uint32_t>(entries_.size())));
  Files files;
  files.checksum = git::PackChecksum(format_, pack_);
  pack_ += files.checksum;
  files.pack = std::move(pack_);
  files.index = git::WritePackIndex(format_, entries_, files.checksum);
  return files;
}

}  // namespace quorate::objects::internal
