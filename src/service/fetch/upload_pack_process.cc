#include "service/fetch/upload_pack_process.h"

#include <utility>

#include "git/view.h"
#include "net/hop.h"
#include "service/fetch/fetch_views.h"
#include "service/read_repository.h"

namespace quorate::service {

Awaitable<Result<UploadPackProcess::View>> UploadPackProcess::FindView(
    const Services& services, cluster::Repository& repository,
    std::optional<std::string_view> fetch) {
  auto render = [&services, &repository, fetch](const RepositoryView& read) -> Result<View> {
    return RenderView(services, repository, read,
                      QUORATE_TRY(ChooseViewScope(services, repository, read, fetch)));
  };
  co_return co_await ReadRepository(services, repository, std::move(render));
}

Awaitable<Result<std::unique_ptr<UploadPackProcess>>> UploadPackProcess::Start(
    const Services& services, RepositoryHandle repository, View view, git::ProtocolVersion version,
    env::ChildLimits limits) {
  // After the view: then the objects that its references need are there.
  Result<objects::ObjectStore::GitHold> hold = co_await net::OnPool(
      services.deps.git, [&repository] { return repository->objects().PrepareForGit(); });
  if (!hold) {
    co_return std::move(hold).error();
  }
  git::UploadPackOptions options;
  options.view = view->path();
  options.objects_directory = repository->objects().objects_directory();
  options.version = version;
  options.pack_threads = services.options.pack_threads;
  env::ChildOptions command = git::UploadPackCommand(options);
  Result<std::unique_ptr<ServiceChild>> child = co_await ServiceChild::Launch(
      services.deps.children, services.deps.git, std::move(command), limits);
  if (!child) {
    co_return std::move(child).error();
  }
  services.metrics.children_started.Add();
  co_return std::unique_ptr<UploadPackProcess>(new UploadPackProcess(
      std::move(repository), std::move(view), *std::move(hold), *std::move(child)));
}

}  // namespace quorate::service
