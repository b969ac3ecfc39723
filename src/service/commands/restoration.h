// Restoration makes a new repository from one in an archive.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "archive/restore/restore.h"
#include "base/result.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Calls block.
class Restoration {
 public:
  struct Source {
    std::string name{};
    archive::Until until{};
    // A former archive, and the file on the server with its key. Empty: those of the server's configuration.
    std::string target{};
    std::string key_file{};
  };
  // Finds the source, and creates the empty repository `name`, unless it is that of a suspended restore of the same
  // source. For administrators of a prefix that covers both names. Only those of the server may name an archive.
  static Result<Restoration> Begin(const Services& services, const RequestContext& context,
                                   const Source& source, const std::string& name);

  const RepositoryHandle& repository() const { return repository_; }
  // Fills the repository. May be repeated after an error. Webhooks get only the events that waited in a repository
  // that no longer exists.
  archive::Restored Run(const std::function<void(std::string_view)>& on_step) const;
  // After the last Run() has failed: lets a later Begin() continue.
  Status Suspend() const;

 private:
  Restoration(const Services& services, archive::ArchiveFiles files,
              archive::ArchivedRepository archived, const archive::Until& until,
              RepositoryHandle repository);

  const Services& services_;
  archive::ArchiveFiles files_;
  archive::ArchivedRepository archived_;
  archive::Until until_;
  RepositoryHandle repository_;
  RepositoryHandle origin_;           // Null unless the repository was made as a fork.
  std::map<std::string, Lsn> hooks_;  // archive::RestoreOptions::hooks.
};

}  // namespace quorate::service
