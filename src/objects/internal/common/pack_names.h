// The installed packs in objects/pack have three kinds of names:
//
//   pack-<digest>            came as a pack; <digest> is the one by which the log names it
//   pack-<lsn>-<checksum>    written by this node from small packs; <lsn> is the newest entry in it
//   pack-<checksum>          written by `git pack-objects`, or stored before packs had these names
//
// Git does not mind how a pack is named. The second kind is not synced when it is written. At the next redo the log
// has every entry whose objects may be torn, and <lsn> shows which packs to drop.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/digest.h"
#include "base/ids.h"

namespace quorate::objects::internal {

// This suffix replaces ".pack" while the pack is being removed.
inline constexpr std::string_view kReplaced = ".replaced";
// A marker file with this suffix lies beside a repacked pack until its index is in place. If the process ends before
// that, the next run removes the pack.
inline constexpr std::string_view kArriving = ".arriving";

// Returns "pack-<digest in hex>".
std::string InstalledName(const Sha256Digest& digest);
// Returns a name such as "pack-00000000000004d2-<checksum in hex>".
std::string UnsyncedPackName(Lsn newest, std::string_view checksum);
// Returns the newest log entry of a pack of the second kind, from the name of any of its files. Returns nullopt for
// other names.
std::optional<Lsn> NewestEntryOf(std::string_view file_name);

}  // namespace quorate::objects::internal
