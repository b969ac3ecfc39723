// The calls with which nodes move files (transfer/transfer.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "cluster/rpc/calls.h"
#include "objects/object_names.h"

namespace quorate::cluster::internal {

// The next three calls take a ReadPieceRequest, and return `length` bytes of a file, or fewer at
// its end.
//
// In kReadPackPiece, `holder` is a partition, and `name` is a result of NameOfPart().
inline constexpr std::string_view kReadPackPiece = "read-pack/2";
// `holder` is a checkpoint. Its records are the file kStateFile.
inline constexpr std::string_view kReadFilePiece = "read-file/2";
// Reads from a node that has called kOfferLfsFiles. `holder` is the number in that call, and `name`
// is one of its ids.
inline constexpr std::string_view kReadOfferedLfsFile = "read-offered-lfs-file/2";
struct ReadPieceRequest {
  std::uint64_t holder = 0;
  std::string name;
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
};
// The largest `length`.
inline constexpr std::uint64_t kPieceBytesMax = 1 << 20;

inline constexpr std::uint64_t kUnknownSize = UINT64_MAX;
struct TransferFile {
  std::string name;
  std::uint64_t size = kUnknownSize;
  // The first bytes of the file, which the receiver need not request.
  std::string head{};
};

// These calls tell a member of a group that the caller has packs or LFS files that an entry is
// about to name. Answered with nothing, once the files are durable on the member.
inline constexpr std::string_view kOrderPacks = "take-packs/2";
inline constexpr std::string_view kOrderLfsFiles = "take-lfs-files/2";
struct PackOrder {
  TakePacksRequest packs;
  std::vector<TransferFile> files;
};

// Compares the objects whose names begin with `first` and the following bytes: objects::ObjectSource::Compare().
// The answer covers the first ranges, and at least one.
inline constexpr std::string_view kCompareRanges = "compare-objects/2";
struct CompareRangesRequest {
  std::uint64_t checkpoint = 0;
  std::uint8_t first = 0;
  std::vector<objects::GroupedNames> ranges;
};
using CompareRangesResponse = std::vector<objects::ObjectSource::Comparison>;

}  // namespace quorate::cluster::internal

namespace quorate {

template <>
struct Fields<cluster::internal::ReadPieceRequest> {
  static void Visit(auto& archive, auto& call) {
    archive(call.holder, call.name, call.offset, call.length);
    if constexpr (requires { archive.Fail(); }) {
      if (call.length > cluster::internal::kPieceBytesMax) {
        archive.Fail();
      }
    }
  }
};
template <>
struct Fields<cluster::internal::TransferFile> {
  static void Visit(auto& archive, auto& file) { archive(file.name, file.size, file.head); }
};
template <>
struct Fields<cluster::internal::PackOrder> {
  static void Visit(auto& archive, auto& call) { archive(call.packs, call.files); }
};
template <>
struct Fields<objects::GroupedNames> {
  static void Visit(auto& archive, auto& range) { archive(range.bits, range.salt, range.digests); }
};
template <>
struct Fields<cluster::internal::CompareRangesRequest> {
  static void Visit(auto& archive, auto& call) {
    archive(call.checkpoint, call.first, call.ranges);
  }
};

}  // namespace quorate
