#include "service/commands/restoration.h"

#include <utility>

#include "hooks/webhook_state.h"
#include "service/authorize.h"
#include "service/commands/repository_commands.h"

namespace quorate::service {
namespace {

Result<archive::ArchivedRepository> FindArchived(const archive::ArchiveFiles& files,
                                                 const std::string& from,
                                                 const archive::Until& until) {
  for (archive::ArchivedRepository& archived :
       QUORATE_TRY(archive::ListRepositories(files, until))) {
    if (archived.name == from) {
      return std::move(archived);
    }
  }
  return Error(Code::kNotFound,
               "the archive has no repository " + from +
                   " at that time; name a time after it was created, and before it was deleted");
}

}  // namespace

Restoration::Restoration(const Services& services, archive::ArchiveFiles files,
                         archive::ArchivedRepository archived, const archive::Until& until,
                         RepositoryHandle repository)
    : services_(services),
      files_(std::move(files)),
      archived_(std::move(archived)),
      until_(until),
      repository_(std::move(repository)) {
}

Result<Restoration> Restoration::Begin(const Services& services, const RequestContext& context,
                                       const std::string& from, const archive::Until& until,
                                       const std::string& name) {
  QUORATE_TRY(Authorize(services.deps.node.access(), context, Action::kRestore));
  if (services.options.archive.target.empty()) {
    return Error(Code::kNotFound, "this server writes no archive: [backup] target is not set");
  }
  archive::ArchiveFiles files =
      QUORATE_TRY(archive::ArchiveFiles::Open(services.options.archive, services.deps.files));
  archive::ArchivedRepository archived = QUORATE_TRY(FindArchived(files, from, until));
  QUORATE_TRY(archive::CheckUntil(files, archived, until));
  const cluster::CreateRepositoryOptions options{
      .name = name, .format = archived.format, .default_branch = archived.default_branch};
  RepositoryHandle repository = QUORATE_TRY(CreateRepository(services, context, options));
  return Restoration(services, std::move(files), std::move(archived), until, std::move(repository));
}

archive::Restored Restoration::Run(const std::function<void(std::string_view)>& on_step) const {
  const auto skip = [this](Lsn upto) {
    return hooks::SkipChanges(services_.deps.node.access(), *repository_, upto);
  };
  return archive::RestoreRepository(files_, archived_, until_, *repository_, skip, on_step);
}

}  // namespace quorate::service
