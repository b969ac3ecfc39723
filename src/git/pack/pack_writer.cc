#include "git/pack/pack_writer.h"

#include "base/bytes.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"

namespace quorate::git {

std::string EntryHead(int kind, std::uint64_t size) {
  std::string head;
  std::uint64_t byte = (static_cast<std::uint64_t>(kind) << 4) | (size & 0x0f);
  size >>= 4;
  while (size > 0) {
    head += static_cast<char>(byte | 0x80);
    byte = size & 0x7f;
    size >>= 7;
  }
  head += static_cast<char>(byte);
  return head;
}

std::string DeltaDistance(std::uint64_t distance) {
  std::string bytes(1, static_cast<char>(distance & 0x7f));
  while ((distance >>= 7) != 0) {
    bytes.insert(bytes.begin(), static_cast<char>(--distance | 0x80));
  }
  return bytes;
}

std::string PackHead(std::uint32_t count) {
  std::string head(kPackSignature);
  AppendBigEndian32(head, 2);
  AppendBigEndian32(head, count);
  return head;
}

std::string WholeEntry(ObjectType type, std::string_view content) {
  return EntryHead(static_cast<int>(type), content.size()) + Deflate(content);
}

std::string SealPack(ObjectFormat format, std::uint32_t count, std::string_view entries) {
  std::string pack = PackHead(count);
  pack += entries;
  return pack + PackChecksum(format, pack);
}

}  // namespace quorate::git
