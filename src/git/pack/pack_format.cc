#include "git/pack/pack_format.h"

#include <openssl/evp.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"

namespace quorate::git {
namespace {

// OpenSSL 3 would look up the algorithm again for each hash.
const EVP_MD* HashOf(ObjectFormat format) {
  static const EVP_MD* const sha1 = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  static const EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  return format == ObjectFormat::kSha1 ? sha1 : sha256;
}

Error EntryCutOff() {
  return {Code::kInvalidArgument, "it is cut off"};
}

Result<std::uint8_t> TakeByte(std::string_view& rest) {
  if (rest.empty()) {
    return EntryCutOff();
  }
  const auto byte = static_cast<std::uint8_t>(rest.front());
  rest.remove_prefix(1);
  return byte;
}

// The size is in the low 4 bits of the first byte, and in 7 of each that follows.
Result<std::uint64_t> TakeEntrySize(std::uint8_t byte, std::string_view& rest, Padding padding) {
  constexpr int kShiftMax = 53;  // 60 bits: more than any file has.
  std::uint64_t size = byte & 0x0fU;
  for (int shift = 4; (byte & 0x80) != 0; shift += 7) {
    byte = QUORATE_TRY(TakeByte(rest));
    if (shift <= kShiftMax) {
      size |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    } else if (padding == Padding::kRefused || (byte & 0x7f) != 0) {
      return Error(Code::kInvalidArgument, "its size is not a number");
    }
  }
  return size;
}

Result<std::uint64_t> TakeBaseOffset(std::uint64_t entry_offset, std::string_view& rest) {
  std::uint8_t byte = QUORATE_TRY(TakeByte(rest));
  std::uint64_t distance = byte & 0x7fU;
  while ((byte & 0x80) != 0 && distance <= entry_offset) {
    byte = QUORATE_TRY(TakeByte(rest));
    distance = ((distance + 1) << 7) | (byte & 0x7fU);
  }
  if (distance == 0 || distance > entry_offset) {
    return Error(Code::kInvalidArgument, "its base lies outside the pack");
  }
  return entry_offset - distance;
}

}  // namespace

Error BadPack(std::string_view what) {
  return {Code::kInvalidArgument, "bad pack: " + std::string(what)};
}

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

std::string PackChecksum(ObjectFormat format, std::string_view bytes) {
  PackHasher hasher(format);
  hasher.Update(bytes);
  return hasher.Finish();
}

PackHasher::PackHasher(ObjectFormat format)
    : size_(RawSize(format)), context_(EVP_MD_CTX_new(), &EVP_MD_CTX_free) {
  QUORATE_CHECK(context_ != nullptr &&
                EVP_DigestInit_ex(context_.get(), HashOf(format), nullptr) == 1);
}

void PackHasher::Update(std::string_view bytes) {
  QUORATE_CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
}

std::string PackHasher::Finish() {
  std::string checksum(size_, '\0');
  QUORATE_CHECK(EVP_DigestFinal_ex(context_.get(),
                                   reinterpret_cast<unsigned char*>(checksum.data()),
                                   nullptr) == 1);
  return checksum;
}

bool HashesTo(const ObjectId& id, ObjectType type, std::string_view content) {
  PackHasher hasher(id.format());
  hasher.Update(ObjectHeader(type, content.size()));
  hasher.Update(content);
  return hasher.Finish() == id.raw();
}

Result<PackEntry> ParsePackEntry(ObjectFormat format, std::string_view body, std::uint64_t offset) {
  const std::string_view bytes = body.substr(std::min<std::uint64_t>(offset, body.size()));
  return ParsePackEntry(format, PackEntryBytes{bytes, offset}, Padding::kRefused);
}

Result<PackEntry> ParsePackEntry(ObjectFormat format, PackEntryBytes part, Padding padding) {
  std::string_view rest = part.bytes;
  const std::uint8_t first = QUORATE_TRY(TakeByte(rest));
  const int kind = (first >> 4) & 7;
  PackEntry entry;
  entry.size = QUORATE_TRY(TakeEntrySize(first, rest, padding));
  if (kind == kOffsetDelta) {
    entry.base_at = QUORATE_TRY(TakeBaseOffset(part.offset, rest));
  } else if (kind == kReferenceDelta) {
    entry.base_id = ObjectId::FromRaw(format, rest.substr(0, RawSize(format)));
    if (!entry.base_id) {
      return EntryCutOff();
    }
    rest.remove_prefix(RawSize(format));
  } else if (kind >= 1 && kind <= 4) {
    entry.type = static_cast<ObjectType>(kind);
  } else {
    return Error(Code::kInvalidArgument, "unknown type " + std::to_string(kind));
  }
  entry.stream_at = part.offset + part.bytes.size() - rest.size();
  return entry;
}

TrailerCheck::TrailerCheck(ObjectFormat format) : trailer_size_(RawSize(format)), hasher_(format) {
}

void TrailerCheck::Update(std::string_view bytes) {
  const std::size_t size = tail_.size() + bytes.size();
  const std::size_t content = size - std::min(size, trailer_size_);
  const std::size_t of_tail = std::min(content, tail_.size());
  hasher_.Update(std::string_view(tail_).substr(0, of_tail));
  hasher_.Update(bytes.substr(0, content - of_tail));
  tail_.erase(0, of_tail).append(bytes.substr(content - of_tail));
}

bool TrailerCheck::Finish() {
  return hasher_.Finish() == tail_;
}

}  // namespace quorate::git
