#include "cluster/replication/lfs_copy.h"

#include <cstdint>
#include <string>

#include "txn/lfs_records.h"

namespace quorate::cluster {

Result<std::uint64_t> CopyLfsFiles(const CopyRequest& request, const txn::Snapshot& copied,
                                   CheckpointClient& source, git::LfsStore& to) {
  const bool has_old = request.old != nullptr && request.old->has_objects();
  std::uint64_t all = 0;
  // Links come first, so that one sync of the journal covers many.
  QUORATE_TRY(txn::ForEachLfsFile(copied, [&](const txn::LfsFile& file) {
    all += file.size;
    if (has_old) {
      static_cast<void>(to.Link(request.old->objects().lfs(), file.id));  // Otherwise it is sent.
    }
    return Ok();
  }));
  std::uint64_t done = 0;
  std::uint64_t sent = 0;
  QUORATE_TRY(txn::ForEachLfsFile(copied, [&](const txn::LfsFile& file) -> Status {
    const auto read = [&](std::uint64_t offset) -> Result<std::string> {
      if (request.on_progress) {
        request.on_progress(done + offset, all);
      }
      std::string piece =
          offset < file.size ? QUORATE_TRY(source.Read(git::NameOfLfsFile(file.id), offset)) : "";
      sent += piece.size();
      return piece;
    };
    if (!to.Adopt(file.id, file.size)) {
      QUORATE_TRY(to.Copy({.digest = file.id, .entry = {}, .kind = git::PackKind::kLfsFile}, read));
    }
    done += file.size;
    return Ok();
  }));
  return sent;
}

}  // namespace quorate::cluster
