#include "service/fetch/upload_archive.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "git/protocol/archive_request.h"
#include "git/view.h"
#include "net/hop.h"
#include "net/side_tasks.h"
#include "objects/damage_watch.h"
#include "service/admission/admission.h"
#include "service/authorize.h"
#include "service/fetch/output_check.h"
#include "service/fetch/view_cache.h"
#include "service/read_repository.h"
#include "service/repository_settings.h"
#include "service/service_child.h"
#include "txn/git_view.h"

namespace quorate::service {
namespace {

struct ArchiveSource {
  std::shared_ptr<const ViewCache::View> view;
  objects::ObjectStore::GitHold objects;
};

Awaitable<Result<std::string>> ReadArchiveRequest(Channel& channel) {
  std::string request;
  while (request.size() <= git::kArchiveRequestBytesMax) {
    const Result<std::string_view> piece = co_await channel.Read();
    if (!piece) {
      co_return piece.error();
    }
    if (piece->empty()) {
      co_return request;
    }
    request += *piece;
  }
  co_return RequestFault(Error(Code::kResourceExhausted, "the request of git archive is too long"));
}

// `git upload-archive` ignores transfer.hideRefs.
Result<ArchiveSource> PrepareArchive(const Services& services, cluster::Repository& repository,
                                     const RepositoryView& read) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(read));
  QUORATE_TRY(CheckNotImporting(*settings));
  QUORATE_TRY(repository.objects().damage().CheckMayTrustGit());
  auto view = QUORATE_TRY(services.views.MakeOwn([&](const std::string& path) {
    return txn::WriteGitView(services.deps.files, read.snapshot, read.info, path,
                             {repository.objects().objects_directory()},
                             {.left_out = settings->hidden_from_fetches});
  }));
  auto objects = QUORATE_TRY(repository.objects().PrepareForGit());
  return ArchiveSource{.view = std::move(view), .objects = std::move(objects)};
}

// The process reports its own errors in its output.
Awaitable<Status> RelayArchive(ServiceChild& child, const std::string& request, Channel& channel,
                               OutputCheck& check, bool& refused) {
  net::SideTasks others(co_await asio::this_coro::executor);
  others.Start([&child, &request]() -> Awaitable<void> {
    static_cast<void>(co_await child.WriteInput(request));
    child.CloseInput();
  });
  others.Start([&child]() -> Awaitable<void> { co_await child.CollectErrors(); });
  std::unique_ptr<net::GoneWatch> watch = channel.WatchGone([&child] { child.Kill(); });
  Status sent;
  while (sent) {
    const std::string_view piece = co_await child.ReadOutput();
    if (piece.empty()) {
      break;
    }
    check.Update(piece);
    sent = co_await channel.Write(piece);
  }
  watch.reset();
  if (!sent) {
    child.Kill();
  }
  co_await others.Join();
  const Result<int> status = co_await child.Wait();
  refused = !status || *status != 0;
  if (sent && !channel.started()) {
    co_return Error(Code::kInternal,
                    fmt::format("git upload-archive ended with status {}", status ? *status : -1));
  }
  if (!sent) {
    co_return sent;
  }
  co_return co_await channel.Finish("");
}

}  // namespace

Awaitable<Status> RunUploadArchive(const Services& services, const RequestContext& context,
                                   RepositoryHandle repository, Channel& channel, bool& refused) {
  if (Status allowed =
          Authorize(services.deps.node.access(), context, Action::kRead, repository->name());
      !allowed) {
    co_return allowed;
  }
  const Result<std::string> request = co_await ReadArchiveRequest(channel);
  if (!request) {
    co_return request.error();
  }
  if (const Status checked = git::CheckArchiveRequest(*request); !checked) {
    refused = true;
    const std::string line = "NACK " + checked.error().message() + "\n";
    const std::string packet = fmt::format("{:04x}{}0000", line.size() + 4, line);
    co_return co_await channel.Finish(packet);
  }
  const Result<Admission::Grant> permit =
      co_await services.admission.AdmitFor(WorkClass::kFetchProcess, channel);
  if (!permit) {
    co_return permit.error();
  }
  auto prepare = [&services, &repository](const RepositoryView& read) {
    return PrepareArchive(services, *repository, read);
  };
  const Result<ArchiveSource> source =
      co_await ReadRepository(services, *repository, std::move(prepare));
  if (!source) {
    co_return source.error();
  }
  env::ChildOptions command =
      git::UploadArchiveCommand({.view = source->view->path(),
                                 .objects_directory = repository->objects().objects_directory()});
  const Result<std::unique_ptr<ServiceChild>> child = co_await ServiceChild::Launch(
      services.deps.children, services.deps.git, std::move(command), permit->limits);
  if (!child) {
    co_return child.error();
  }
  OutputCheck check(std::nullopt);
  Status relayed = co_await RelayArchive(**child, *request, channel, check, refused);
  // The process that writes the archive is a child of this one, which passes its errors on.
  if (refused || !check.messages().empty()) {
    CallerPool pool = services.admission.Threads(ThreadsFor::kReads, channel.client());
    auto examine = [&repository, &check] {
      repository->objects().damage().Examine(check.messages());
      return true;
    };
    co_await net::OnPool(pool, std::move(examine));
  }
  co_return relayed;
}

}  // namespace quorate::service
