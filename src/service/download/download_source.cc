#include "service/download/download_source.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "query/files/blob.h"
#include "service/lfs/transfers.h"
#include "txn/lfs_records.h"

namespace quorate::service {

Status DownloadSource::CheckHasLfsFile(const git::LfsPointer& file, std::string_view path) const {
  const std::optional<txn::LfsFile> record = QUORATE_TRY(txn::FindLfsFile(snapshot, file.id));
  if (file.size == 0 || (record && record->size == file.size)) {  // Clients upload no empty file.
    return Ok();
  }
  return Error(Code::kNotFound,
               fmt::format("the repository lacks the LFS file of '{}' ({}); upload it with `git "
                           "lfs push --all`, or ask for pointers with lfs=false",
                           Printable(path), file.id.ToHex()));
}

Status DownloadSource::StreamLfsFile(const git::LfsPointer& file, std::uint64_t begin,
                                     std::uint64_t end, const query::Sink& sink) const {
  if (begin == end) {
    return Ok();
  }
  worker.ReturnPlace();
  const auto open = [&] {
    return LfsDownload::Open(worker.services(), *repository, file.id, file.size, worker.client());
  };
  LfsDownload download = QUORATE_TRY(worker.fiber().Await<Result<LfsDownload>>(open));
  const auto read = [&] { return download.Read(begin, end); };
  while (begin < end) {
    QUORATE_TRY(repo.host().Pace());
    const std::string piece = QUORATE_TRY(worker.fiber().Await<Result<std::string>>(read));
    QUORATE_TRY(sink(piece));
    begin += piece.size();
  }
  return Ok();
}

Status DownloadBlob(Worker& worker, query::Repo& repo, const git::ObjectId& id, std::uint64_t size,
                    std::uint64_t bytes, const query::Sink& sink) {
  constexpr std::uint64_t kBufferedBytesMax = 64 << 10;  // The socket takes so much at once.
  query::MemoryCharge charge;
  if (bytes > kBufferedBytesMax) {
    worker.BeginDownload();
    if (size <= query::Repo::kFreeBytesMax) {  // It is free only with the place of a query.
      charge = QUORATE_TRY(worker.Charge(size));
    }
  }
  return query::StreamBlob(repo, id, size, bytes, sink);
}

}  // namespace quorate::service
