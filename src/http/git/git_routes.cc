#include "http/git/git_routes.h"

#include <utility>

#include "base/stale_answer.h"
#include "cluster/common/no_local_replica.h"
#include "http/common/forward.h"
#include "http/common/stale_answers.h"
#include "http/common/text_answers.h"
#include "http/git/git_channel.h"
#include "http/git/receive_pack.h"
#include "http/git/upload_pack.h"
#include "service/fetch/upload_archive.h"
#include "service/letter_case.h"
#include "service/push/first_push.h"
#include "service/push/push_session.h"

namespace quorate::http {
namespace {

// A replica may move to another node while it is asked.
constexpr int kAttemptsWhileMoving = 5;

// Returns nothing if another node has answered the request.
Awaitable<std::optional<Result<service::RepositoryHandle>>> FindOrForward(
    Request& request, Exchange& exchange, git::Service git_service) {
  Result<service::RepositoryHandle> found =
      co_await service::FindRepository(request.services, request.name);
  if (!found && cluster::NoLocalReplicaOf(found.error()) != nullptr) {
    Status forwarded =
        co_await Forward(request.frontend, exchange, request.context, found.error(), SendError);
    if (forwarded) {
      co_return std::nullopt;
    }
    found = std::move(forwarded).error();
    // Another node has passed the request on.
    if (cluster::NoLocalReplicaOf(found.error()) != nullptr) {
      exchange.response().AddHeader(kMovedHeader, "1");
    }
  }
  if (git_service == git::Service::kReceivePack) {
    found = co_await service::FoundForPush(request.services, request.context, request.name,
                                           std::move(found));
  } else if (!found) {
    found = co_await service::SuggestLetterCase(request.services, request.context, request.name,
                                                found.error());
  }
  if (found && *found == nullptr) {  // The push creates it.
    const Status disks = request.node().CheckDisksServe(/*creates=*/true);
    const bool forwarded =
        co_await ForwardIfReferred(request.frontend, exchange, request.context, disks, SendError);
    if (forwarded) {
      co_return std::nullopt;
    }
  }
  if (found) {
    AllowStaleAnswer(request, exchange, *found);
  }
  co_return std::optional<Result<service::RepositoryHandle>>(std::move(found));
}

Awaitable<void> ServeRefs(Request& request, Exchange& exchange, git::Service git_service) {
  for (int attempt = 0; attempt < kAttemptsWhileMoving; ++attempt) {
    std::optional<Result<service::RepositoryHandle>> found =
        co_await FindOrForward(request, exchange, git_service);
    if (!found) {
      co_return;
    }
    if (!*found) {
      co_return co_await SendError(exchange, found->error());
    }
    const bool answered = co_await HandleInfoRefs(request.frontend, exchange, request.context,
                                                  request.name, **std::move(found), git_service);
    if (answered) {
      co_return;
    }
  }
  co_await SendText(exchange, 503, "the repository is moving; try again");
}

}  // namespace

Awaitable<void> ServeFetchRefs(Request& request, Exchange& exchange) {
  return ServeRefs(request, exchange, git::Service::kUploadPack);
}

Awaitable<void> ServePushRefs(Request& request, Exchange& exchange) {
  return ServeRefs(request, exchange, git::Service::kReceivePack);
}

Awaitable<void> ServeFetch(Request& request, Exchange& exchange) {
  for (int attempt = 0; attempt < kAttemptsWhileMoving; ++attempt) {
    std::optional<Result<service::RepositoryHandle>> found =
        co_await FindOrForward(request, exchange, git::Service::kUploadPack);
    if (!found) {
      co_return;
    }
    // Over SSH the client has had its warning with the references.
    const bool warns = request.stale_age && !request.context.caller.over_ssh;
    std::string warning = warns ? StaleWarning(*request.stale_age) : "";
    const bool answered = co_await HandleUploadPack(request.frontend, exchange, request.context,
                                                    *std::move(found), std::move(warning));
    if (answered) {
      co_return;
    }
  }
  co_await SendText(exchange, 503, "the repository is moving; try again");
}

Awaitable<void> ServePush(Request& request, Exchange& exchange) {
  if (exchange.head().Find(kTransactionHeader).empty() &&
      service::MayCreateUnasked(request.services, request.context, request.name)) {
    Result<service::RepositoryHandle> made =
        co_await CreateForReceivePack(request.frontend, exchange, request.name);
    if (!made || *made != nullptr) {
      co_return co_await HandleReceivePack(request.frontend, exchange, std::move(request.context),
                                           request.name, std::move(made));
    }
  }
  std::optional<Result<service::RepositoryHandle>> found =
      co_await FindOrForward(request, exchange, git::Service::kReceivePack);
  if (found) {
    co_await HandleReceivePack(request.frontend, exchange, std::move(request.context), request.name,
                               *std::move(found));
  }
}

Awaitable<void> ServeArchive(Request& request, Exchange& exchange) {
  const std::optional<Result<service::RepositoryHandle>> found =
      co_await FindOrForward(request, exchange, git::Service::kUploadPack);
  GitChannel channel(exchange, "git-upload-archive");
  if (!found) {
    co_return;
  }
  const bool accepted = co_await channel.Accept();
  if (!accepted) {
    co_return;
  }
  if (!*found) {
    co_return co_await channel.Fail(found->error());
  }
  channel.Warn(request.stale_age ? StaleWarning(*request.stale_age) : "");
  bool refused = false;
  const Status answered = co_await service::RunUploadArchive(request.services, request.context,
                                                             **found, channel, refused);
  if (!answered) {
    co_await channel.Fail(answered.error());
  }
}

}  // namespace quorate::http
