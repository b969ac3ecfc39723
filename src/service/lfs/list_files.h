// Lists the LFS files of a repository with their paths, and the pointers whose file is missing.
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
  // Unless it is empty, only the files that visible references reach are listed.
  git::HiddenRefs hidden{};
};

struct LfsFilePage {
  std::map<Sha256Digest, ListedLfsFile> files{};
  bool has_more = false;
};

// Each page reads the whole history, so this blocks for long.
Result<LfsFilePage> ListLfsFiles(objects::ObjectStore& objects, const RepositoryView& view,
                                 const LfsFileQuery& query, const std::stop_token& cancelled);

}  // namespace quorate::service
