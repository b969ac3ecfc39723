#include "service/fetch/upload_pack_process.h"

#include <csignal>
#include <utility>

#include "git/view.h"
#include "net/hop.h"
#include "objects/damage_watch.h"
#include "service/admission/admission.h"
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
    env::ChildLimits limits, net::Client& client) {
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
      std::move(repository), std::move(view), *std::move(hold), *std::move(child),
      services.admission.Threads(ThreadsFor::kReads, client)));
}

Awaitable<std::string_view> UploadPackProcess::ReadOutput() {
  const std::string_view output = co_await child_->ReadOutput();
  const bool passes = co_await MayPass(output);
  co_return passes ? output : std::string_view();
}

Awaitable<std::size_t> UploadPackProcess::ReadOutput(std::span<char> buffer) {
  const std::size_t size = co_await child_->ReadOutput(buffer);
  const bool passes = co_await MayPass(std::string_view(buffer.data(), size));
  co_return passes ? size : 0;
}

Awaitable<bool> UploadPackProcess::MayPass(std::string_view output) {
  if (output.empty()) {
    co_return true;
  }
  auto check = [this, output] {
    const bool is_intact = check_.Update(output);
    if (!is_intact) {
      repository_->objects().damage().Report(
          Error(Code::kCorruption, "git upload-pack has copied a damaged object"));
    }
    return is_intact;
  };
  const bool is_intact = co_await net::OnPool(pool_, std::move(check));
  if (!is_intact) {
    is_damaged_ = true;
    child_->Kill();
  }
  co_return is_intact;
}

Awaitable<int> UploadPackProcess::Wait(std::string& errors) {
  constexpr int kDied = 128;
  const Result<int> waited = co_await child_->Wait();
  if (is_damaged_) {
    errors = "fatal: a stored object is damaged; try again\n";
    co_return kDied;
  }
  const int status = waited ? *waited : kDied;
  if (status != 0 && status != kDied + SIGKILL) {
    auto examine = [this, &errors] {
      repository_->objects().damage().Examine(check_.messages() + errors);
      return true;
    };
    co_await net::OnPool(pool_, std::move(examine));
  }
  co_return status;
}

}  // namespace quorate::service
