#include "cluster/transfer/pack_parts.h"

#include <algorithm>
#include <utility>

namespace quorate::cluster {
namespace {

// A pack of 2 MiB, and the first piece of its index.
constexpr std::uint64_t kHeadBytesOfOrder = (2 << 20) + TransferWindows::kPieceBytes;

}  // namespace

std::string NameOfPart(const Sha256Digest& digest, objects::PackPart part) {
  return std::string(digest.view()) + static_cast<char>(part);
}

std::string_view RawDigestOfPart(std::string_view name) {
  return name.substr(0, name.size() - 1);
}

Result<Sha256Digest> ParseRawDigest(std::string_view raw) {
  Sha256Digest digest;
  if (raw.size() != digest.bytes.size()) {
    return Error(Code::kInvalidArgument, "a digest has the wrong size");
  }
  std::ranges::copy(raw, digest.bytes.begin());
  return digest;
}

void AppendParts(const objects::NamedPack& pack, std::uint64_t size,
                 std::vector<internal::TransferFile>& files) {
  if (pack.kind == objects::PackKind::kLfsFile) {
    files.push_back({.name = NameOfPart(pack.digest, objects::PackPart::kLfsFile), .size = size});
    return;
  }
  files.push_back({.name = NameOfPart(pack.digest, objects::PackPart::kPack), .size = size});
  files.push_back({.name = NameOfPart(pack.digest, objects::PackPart::kIndex)});
}

TransferSource SourceOfParts(NodeId node, PartitionId partition) {
  return {.node = node, .method = internal::kReadPackPiece, .holder = partition.value};
}

Result<std::string> ReadPart(const objects::ObjectStore& store, std::string_view name,
                             std::uint64_t offset, std::uint64_t length) {
  const Sha256Digest digest = QUORATE_TRY(ParseRawDigest(RawDigestOfPart(name)));
  return store.ReadSidePack(digest, static_cast<objects::PackPart>(name.back()), offset, length);
}

void ReadHeads(const objects::ObjectStore& store, std::vector<internal::TransferFile>& files) {
  std::uint64_t room = kHeadBytesOfOrder;
  for (auto file = files.begin(); file != files.end() && room > 0; ++file) {
    const bool is_sized = file->size != internal::kUnknownSize;
    const std::uint64_t length =
        std::min(room, is_sized && file->size > room ? TransferWindows::kPieceBytes : file->size);
    Result<std::string> head = ReadPart(store, file->name, 0, length);
    if (!head) {
      return;  // The receiver gets the error when it asks.
    }
    file->head = *std::move(head);
    room -= file->head.size();
    if (!is_sized && file->head.size() < length) {
      file->size = file->head.size();
    }
  }
}

}  // namespace quorate::cluster
