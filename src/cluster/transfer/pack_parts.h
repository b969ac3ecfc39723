// Presents the packs beside the log and the LFS files of an open replica as the files of a
// Transfer.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/rpc/transfer_calls.h"
#include "cluster/transfer/transfer.h"
#include "objects/object_store.h"

namespace quorate::cluster {

// Returns the file name in a transfer: the raw digest, followed by one byte for the part.
std::string NameOfPart(const Sha256Digest& digest, objects::PackPart part);
std::string_view RawDigestOfPart(std::string_view name);
// Fails with kInvalidArgument if `raw` has the wrong size.
Result<Sha256Digest> ParseRawDigest(std::string_view raw);

// Appends the files of a pack in the order in which they are read. `size` is that of the pack itself.
void AppendParts(const objects::NamedPack& pack, std::uint64_t size,
                 std::vector<internal::TransferFile>& files);

// Returns the source that reads from the replica of `partition` on `node`.
TransferSource SourceOfParts(NodeId node, PartitionId partition);
// Reads a piece on the source node, to answer a transfer. Blocks.
Result<std::string> ReadPart(const objects::ObjectStore& store, std::string_view name,
                             std::uint64_t offset, std::uint64_t length);

// Fills in the heads for an order: whole files while they fit, and otherwise their first piece. Blocks.
void ReadHeads(const objects::ObjectStore& store, std::vector<internal::TransferFile>& files);

}  // namespace quorate::cluster
