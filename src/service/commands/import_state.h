// The server's side of `quorate repo import`: whether an import is under way, and what it has brought.
//
// The state is in the repository's configuration and history (git/config/import_marks.h), so it moves with the
// replicas and is archived. All functions block. Those that change something authorize their caller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/rules/hidden_refs.h"
#include "service/read_repository.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

enum class ImportState : std::uint8_t { kNone, kUnfinished, kFinished };

struct ImportStatus {
  ImportState state = ImportState::kNone;
  bool head_changed_here = false;  // Since an import last set it.
};
Result<ImportStatus> ReadImportStatus(const RepositoryView& view);

struct ImportedRef {
  std::optional<git::ObjectId> id{};        // Nothing: it was deleted here.
  std::optional<git::ObjectId> imported{};  // What the imports left. Nothing: no reference.

  bool changed_here() const { return id != imported; }
};
struct ImportedRefs {
  std::map<std::string, ImportedRef> refs;
  std::string next;  // The `first` of the next page; empty: this is the last one.
};
// Returns about `count_max` references from the name `first` on, with those that an import made and
// others deleted. Neither they nor `next` are hidden. Walks the whole history.
Result<ImportedRefs> ReadImportedRefs(const RepositoryView& view, const git::HiddenRefs& hidden,
                                      std::string_view first, std::size_t count_max);

// Creates a repository, and begins its import.
Result<RepositoryHandle> CreateForImport(const Services& services, const RequestContext& context,
                                         cluster::CreateRepositoryOptions options);

// Closes the repository to fetches. kAlreadyExists: it has references, and no unfinished import.
Status BeginImport(const Services& services, const RequestContext& context,
                   cluster::Repository& repository);

// Opens the repository to fetches. Sets HEAD if `head` is given: "ref: BRANCH", or the id of a commit.
// After the first import, only those who may configure the repository can move HEAD.
Status FinishImport(const Services& services, const RequestContext& context,
                    cluster::Repository& repository, const std::optional<std::string>& head);

}  // namespace quorate::service
