// The packs and LFS files that a log entry names and does not contain. A replica must have them on disk
// before it acknowledges the entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "objects/pack_installer.h"

namespace quorate::txn {

// `data` is that of a log entry. Costs little: packs that the entry contains are skipped. Empty if
// the bytes are damaged, which apply finds out.
std::vector<objects::NamedPack> SidePacksOfEntry(Lsn lsn, std::string_view data);
// The size of these packs together.
std::uint64_t SideBytesOfEntry(std::string_view data);

// The objects with which a fork begins. A replica must have them, too, before it acknowledges the entry.
struct EntryOrigin {
  PartitionId partition;
  Lsn lsn;
};
std::optional<EntryOrigin> OriginOfEntry(std::string_view data);

// The hash of the history after this entry. 0: it is not linked.
std::uint64_t HistoryHashOfEntry(std::string_view data);
// The hash that it expects before it. Nothing: it is not linked.
std::optional<std::uint64_t> HistoryHashBeforeEntry(std::string_view data);

}  // namespace quorate::txn
