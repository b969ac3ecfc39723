// Finds what an archive needs beyond the objects of its commit: tags, and files of Git LFS.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "git/object/lfs_pointer.h"
#include "query/common/growing_charge.h"
#include "query/common/repo.h"
#include "query/files/attributes.h"
#include "query/files/tree.h"

namespace quorate::query {

// The LFS file that a checkout would put in place of `entry`: it is a pointer and has `filter=lfs`.
Result<std::optional<git::LfsPointer>> FindCheckedOutLfsFile(Repo& repo, Attributes& attributes,
                                                             const Entry& entry);

struct ArchiveSurvey {
  bool may_substitute = false;  // A file of attributes mentions `export-subst`.
  std::map<std::string, git::LfsPointer, std::less<>>
      lfs_files;  // By path, without those with `export-ignore`.
  // Upper bounds.
  std::uint64_t entries = 0;
  std::uint64_t path_bytes = 0;
  GrowingCharge memory;
};

// For an archive of the file or folder `path` of a commit. Fails like CheckFitsIndex().
// kInvalidArgument: the archive would have no file.
Result<ArchiveSurvey> SurveyArchive(Repo& repo, const ObjectId& commit, std::string_view path,
                                    bool with_lfs);

}  // namespace quorate::query
