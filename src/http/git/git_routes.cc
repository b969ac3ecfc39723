#include "http/git/git_routes.h"

#include <fmt/format.h>

#include <stop_token>
#include <utility>

#include "base/stale_answer.h"
#include "http/common/text_answers.h"
#include "http/git/git_channel.h"
#include "http/git/receive_pack.h"
#include "http/transport/uri.h"
#include "service/fetch/fetch_session.h"
#include "service/fetch/upload_archive.h"

namespace quorate::http {
namespace {

git::ProtocolVersion VersionOf(const Exchange& exchange) {
  return git::ParseGitProtocol(exchange.head().Find("git-protocol"));
}

Awaitable<void> SendListing(Exchange& exchange, ResponseHead head, service::ListingReader listing) {
  if (listing.is_gzip()) {
    head.headers.emplace_back("Content-Encoding", "gzip");
    head.headers.emplace_back("Vary", "Accept-Encoding");
  }
  const std::string_view first = listing.Next();
  if (listing.done()) {
    co_await SendWhole(exchange, std::move(head), first);
    co_return;
  }
  ResponseWriter& response = exchange.response();
  response.Start(head, listing.size());
  Status sent = co_await response.Write(first);
  while (sent && !listing.done()) {
    sent = co_await response.Write(listing.Next());
  }
  if (sent) {
    sent = co_await response.Finish();
  }
}

Awaitable<Status> ServeRefs(Request& request, Exchange& exchange, git::Service git_service) {
  const bool may_compress = AcceptsGzip(exchange.head().Find("accept-encoding"));
  Result<service::ListingReader> answer = co_await service::Advertise(
      request.services, request.context, request.name, request.repository, git_service,
      VersionOf(exchange), may_compress);
  if (!answer) {
    co_return answer.error();
  }
  ResponseHead head =
      GitHead(fmt::format("application/x-{}-advertisement", git::ServiceName(git_service)));
  co_await SendListing(exchange, std::move(head), *std::move(answer));
  co_return Ok();
}

}  // namespace

Awaitable<Status> ServeFetchRefs(Request& request, Exchange& exchange) {
  return ServeRefs(request, exchange, git::Service::kUploadPack);
}

Awaitable<Status> ServePushRefs(Request& request, Exchange& exchange) {
  return ServeRefs(request, exchange, git::Service::kReceivePack);
}

Awaitable<Status> ServeFetch(Request& request, Exchange& exchange) {
  GitChannel channel(exchange, git::Service::kUploadPack);
  // Over SSH the client has had its warning with the references.
  const bool warns = request.stale_age && !request.context.caller.over_ssh;
  channel.Warn(warns ? StaleWarning(*request.stale_age) : "");
  const bool accepted = co_await channel.Accept();
  if (!accepted) {
    co_return Ok();
  }
  exchange.body().LimitBytes(request.frontend.options.negotiation_bytes_max);
  service::FetchNotes notes;
  Status answered =
      co_await service::RunFetch(request.services, request.context, std::move(request.repository),
                                 VersionOf(exchange), channel, notes);
  exchange.notes().session = std::move(notes.session);
  exchange.notes().by = std::move(notes.answered_by);
  co_return answered;
}

Awaitable<Status> ServePush(Request& request, Exchange& exchange) {
  return HandleReceivePack(request.frontend, exchange, request.context, request.name,
                           std::move(request.repository));
}

Awaitable<Status> ServeArchive(Request& request, Exchange& exchange) {
  GitChannel channel(exchange, "git-upload-archive");
  const bool accepted = co_await channel.Accept();
  if (!accepted) {
    co_return Ok();
  }
  channel.Warn(request.stale_age ? StaleWarning(*request.stale_age) : "");
  bool refused = false;
  co_return co_await service::RunUploadArchive(request.services, request.context,
                                               request.repository, channel, refused);
}

}  // namespace quorate::http
