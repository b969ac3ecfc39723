#include "txn/entry_packs.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <cstdint>
#include <limits>

#include "base/bytes.h"
#include "proto/log_entry.pb.h"

namespace quorate::txn {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

// Calls `visit` with the bytes of each field `number`.
template <class Visit>
void ForEachMessage(std::string_view bytes, int number, const Visit& visit) {
  CodedInputStream in(
      reinterpret_cast<const std::uint8_t*>(bytes.data()),
      static_cast<int>(std::min<std::size_t>(bytes.size(), std::numeric_limits<int>::max())));
  while (const std::uint32_t tag = in.ReadTag()) {
    if (WireFormatLite::GetTagFieldNumber(tag) != number ||
        WireFormatLite::GetTagWireType(tag) != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      if (!WireFormatLite::SkipField(&in, tag)) {
        return;
      }
      continue;
    }
    std::uint32_t size = 0;
    const auto at = static_cast<std::size_t>(in.CurrentPosition());
    if (!in.ReadVarint32(&size)) {
      return;
    }
    const auto begin = static_cast<std::size_t>(in.CurrentPosition());
    if (begin < at || size > bytes.size() - begin || !in.Skip(static_cast<int>(size))) {
      return;
    }
    visit(bytes.substr(begin, size));
  }
}

template <class Visit>
void ForEachSidePack(std::string_view data, const Visit& visit) {
  ForEachMessage(data, proto::LogEntry::kOperationsFieldNumber, [&](std::string_view operation) {
    for (const objects::PackKind kind :
         {objects::PackKind::kObjects, objects::PackKind::kLfsFile}) {
      const int field = kind == objects::PackKind::kObjects ? proto::Operation::kPackFieldNumber
                                                            : proto::Operation::kLfsFileFieldNumber;
      ForEachMessage(operation, field, [&](std::string_view bytes) {
        bool contained = false;
        ForEachMessage(bytes, proto::PackAdd::kInlineFieldNumber,
                       [&](std::string_view content) { contained = !content.empty(); });
        proto::PackAdd pack;
        if (!contained && pack.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
          visit(pack, kind);
        }
      });
    }
  });
}

}  // namespace

std::vector<objects::NamedPack> SidePacksOfEntry(Lsn lsn, std::string_view data) {
  std::vector<objects::NamedPack> packs;
  ForEachSidePack(data, [&](const proto::PackAdd& pack, objects::PackKind kind) {
    Sha256Digest digest;
    if (pack.sha256().size() == digest.bytes.size()) {
      std::ranges::copy(pack.sha256(), digest.bytes.begin());
      packs.push_back({.digest = digest, .entry = lsn, .kind = kind});
    }
  });
  return packs;
}

std::uint64_t SideBytesOfEntry(std::string_view data) {
  std::uint64_t bytes = 0;
  ForEachSidePack(
      data, [&bytes](const proto::PackAdd& pack, objects::PackKind) { bytes += pack.size(); });
  return bytes;
}

std::optional<EntryOrigin> OriginOfEntry(std::string_view data) {
  std::optional<EntryOrigin> found;
  ForEachMessage(data, proto::LogEntry::kOperationsFieldNumber, [&](std::string_view operation) {
    ForEachMessage(operation, proto::Operation::kOriginFieldNumber, [&](std::string_view bytes) {
      if (proto::ObjectOrigin origin;
          origin.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
        found = {.partition = PartitionId{origin.partition()}, .lsn = Lsn{origin.lsn()}};
      }
    });
  });
  return found;
}

std::uint64_t HistoryHashOfEntry(std::string_view data) {
  std::uint64_t hash = 0;
  ForEachMessage(data, proto::LogEntry::kLinkFieldNumber, [&hash](std::string_view link) {
    hash = link.size() == 8 + 8 ? ReadBigEndian64(link.substr(8)) : 0;
  });
  return hash;
}

std::optional<std::uint64_t> HistoryHashBeforeEntry(std::string_view data) {
  std::optional<std::uint64_t> hash;
  ForEachMessage(data, proto::LogEntry::kLinkFieldNumber, [&hash](std::string_view link) {
    if (link.size() == 8 + 8) {
      hash = ReadBigEndian64(link);
    }
  });
  return hash;
}

}  // namespace quorate::txn
