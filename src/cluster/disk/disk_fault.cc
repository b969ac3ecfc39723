#include "cluster/disk/disk_fault.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include "kv/rocksdb_store.h"

namespace quorate::cluster {
namespace {

std::string RemedyFor(const DiskFault& fault, const std::string& data, bool can_rejoin) {
  using Kind = DiskFault::Kind;
  const std::string repair = fmt::format("run `quorate repair {}` and start the node again", data);
  if (fault.IsOfProcess()) {
    return fmt::format(
        "Check the owner and the permissions of the files in {}, its mounts, and the limits of the "
        "process",
        data);
  }
  if (fault.kind == Kind::kLabel) {
    return "If the right disks are mounted, " + repair;
  }
  if (fault.kind == Kind::kForeign) {
    return "Mount the right disk. If that is lost, mount an empty one, " + repair;
  }
  const std::string first = "Check that the right disk is mounted and readable. If it is, ";
  if (can_rejoin) {
    return first + repair + ": it then copies what it lacks from the other nodes";
  }
  std::string alone =
      first +
      "run `quorate restore ARCHIVE --data NEW`. If other nodes have the repositories, start with "
      "an empty data directory and --join instead, after `quorate recover` if they have no "
      "majority";
  if (fault.kind != Kind::kStore) {
    alone += fmt::format(". The last resort is `quorate repair {} --accept-loss`", data);
  } else if (kv::IsAboutWal(fault.what)) {
    alone +=
        fmt::format(". The last resort is `quorate serve --data {} --accept-damaged-wal`", data);
  }
  return alone;
}

}  // namespace

// RocksDB reports the system's error only as text.
bool DiskFault::IsOfProcess() const {
  constexpr std::array kErrors = {EACCES, EPERM, EROFS, EMFILE, ENFILE, ENOMEM};
  return std::ranges::any_of(kErrors, [this](int error) {
    return what.contains(": " + std::generic_category().message(error));
  });
}

Error DiskFault::Explain(const std::string& data, bool can_rejoin) const {
  return Error(Code::kCorruption, fmt::format("{}. {}", what, RemedyFor(*this, data, can_rejoin)));
}

}  // namespace quorate::cluster
