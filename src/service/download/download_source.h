// DownloadSource: one snapshot of a repository, with its LFS files.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "query/common/repo.h"
#include "service/read/worker.h"
#include "txn/snapshot.h"

namespace quorate::service {

// Belongs to the worker. The caller has the rights of a fetch.
struct DownloadSource {
  Worker& worker;
  const RepositoryHandle& repository;
  const txn::Snapshot& snapshot;
  query::Repo& repo;

  // kNotFound: the repository lacks the file. The message names `path`.
  Status CheckHasLfsFile(const git::LfsPointer& file, std::string_view path) const;
  // Passes the bytes from `begin` up to `end` to `sink`. Fails like LfsDownload. REQUIRES: CheckHasLfsFile().
  Status StreamLfsFile(const git::LfsPointer& file, std::uint64_t begin, std::uint64_t end,
                       const query::Sink& sink) const;
};

// As query::StreamBlob(), for a client that may be slow.
Status DownloadBlob(Worker& worker, query::Repo& repo, const git::ObjectId& id, std::uint64_t size,
                    std::uint64_t bytes, const query::Sink& sink);

}  // namespace quorate::service
