#include "http/git/upload_pack.h"

#include <fmt/format.h>

#include <stop_token>
#include <utility>

#include "http/common/text_answers.h"
#include "http/git/git_channel.h"
#include "http/transport/uri.h"
#include "service/fetch/fetch_session.h"
#include "service/read_repository.h"

namespace quorate::http {
namespace {

constexpr std::size_t kRepeatedFetchBytesMax = 16 << 10;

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

}  // namespace

Awaitable<bool> HandleInfoRefs(const Frontend& frontend, Exchange& exchange,
                               const service::RequestContext& context, const std::string& name,
                               service::RepositoryHandle repository, git::Service git_service) {
  const bool may_compress = AcceptsGzip(exchange.head().Find("accept-encoding"));
  Result<service::ListingReader> answer = co_await service::Advertise(
      frontend.services, context, name, repository, git_service, VersionOf(exchange), may_compress);
  if (answer) {
    ResponseHead head =
        GitHead(fmt::format("application/x-{}-advertisement", git::ServiceName(git_service)));
    co_await SendListing(exchange, std::move(head), *std::move(answer));
    co_return true;
  }
  if (repository != nullptr && !frontend.services.stopping.load() &&
      service::HasLostReplica(frontend.services.deps.node, repository->name(),
                              repository->closing(), answer.error())) {
    co_return false;
  }
  co_await SendError(exchange, answer.error());
  co_return true;
}

Awaitable<bool> HandleUploadPack(const Frontend& frontend, Exchange& exchange,
                                 const service::RequestContext& context,
                                 Result<service::RepositoryHandle> repository,
                                 std::string warning) {
  GitChannel channel(exchange, git::Service::kUploadPack);
  channel.Warn(std::move(warning));
  const bool accepted = co_await channel.Accept();
  if (!accepted) {
    co_return true;
  }
  if (!repository) {
    co_await channel.Fail(repository.error());
    co_return true;
  }
  exchange.body().LimitBytes(frontend.options.negotiation_bytes_max);
  exchange.body().Keep(kRepeatedFetchBytesMax);
  const std::stop_token closing = (*repository)->closing();
  const std::string name = (*repository)->name();
  service::FetchNotes notes;
  const Status answered = co_await service::RunFetch(
      frontend.services, context, *std::move(repository), VersionOf(exchange), channel, notes);
  exchange.notes().session = std::move(notes.session);
  exchange.notes().by = std::move(notes.answered_by);
  if (answered) {
    co_return true;
  }
  if (!frontend.services.stopping.load() && !exchange.response().started() &&
      exchange.body().is_kept_whole() &&
      service::HasLostReplica(frontend.services.deps.node, name, closing, answered.error())) {
    exchange.body().Rewind();
    co_return false;
  }
  co_await channel.Fail(answered.error());
  co_return true;
}

}  // namespace quorate::http
