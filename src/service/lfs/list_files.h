// Lists the LFS files of a repository with their paths, and the pointers whose file is missing. Counts the files without pointers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <stop_token>
#include <string>

#include "base/digest.h"
#include "base/result.h"
#include "git/rules/hidden_refs.h"
#include "objects/object_store.h"
#include "service/read_repository.h"
#include "service/services.h"

namespace quorate::service {

struct ListedLfsFile {
  std::uint64_t size = 0;
  std::optional<std::int64_t> added_unix_micros{};  // Nothing: the file is missing.
  std::optional<std::string>
      path{};  // One of its paths in the history. Nothing: no reference reaches it.
};

struct LfsFileQuery {
  bool missing = false;  // Lists the missing files instead of the stored ones.
  std::optional<Sha256Digest> after{};
  std::size_t limit = 1;
  // Unless it is empty, only the files that visible references reach are listed. REQUIRES: it is empty,
  // or what the view hides from fetches.
  git::HiddenRefs hidden{};
};

struct LfsFilePage {
  std::map<Sha256Digest, ListedLfsFile> files{};
  bool has_more = false;
};

// Reads the whole history, and so blocks for long, unless an earlier page has cached the files of the same snapshot.
Result<LfsFilePage> ListLfsFiles(const Services& services, objects::ObjectStore& objects,
                                 const RepositoryView& view, const LfsFileQuery& query,
                                 const std::stop_token& cancelled);

struct LfsFileCount {
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
};

// Counts the files that no blob of the repository points to, whether a reference reaches the blob or not. Reads the header
// of every object, unless the count for the same snapshot is cached.
Result<LfsFileCount> CountLfsFilesWithoutPointers(const Services& services,
                                                  objects::ObjectStore& objects,
                                                  const txn::Snapshot& snapshot,
                                                  const std::stop_token& cancelled);

}  // namespace quorate::service
