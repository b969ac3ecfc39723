#include "gitlab/traffic/git_traffic.h"

#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/protocol/pkt_line.h"
#include "service/cancel_watch.h"
#include "service/config_overlay.h"
#include "service/fetch/fetch_session.h"

namespace quorate::gitlab {
namespace {

std::vector<std::string> DefaultsFor(git::Service service) {
  std::vector<std::string> settings = {"transfer.hideRefs=refs/keep-around",
                                       "transfer.hideRefs=refs/remotes",
                                       "transfer.hideRefs=refs/tmp"};
  if (service == git::Service::kReceivePack) {
    settings.insert(
        settings.end(),
        {"transfer.hideRefs=refs/environments", "transfer.hideRefs=refs/merge-requests",
         "transfer.hideRefs=refs/pipelines", "receive.fsck.badTimezone=ignore",
         "receive.fsck.missingSpaceBeforeDate=ignore", "receive.fsck.zeroPaddedFilemode=ignore"});
  }
  return settings;
}

}  // namespace

std::unique_ptr<net::GoneWatch> CallChannel::WatchGone(std::function<void()> on_gone) {
  return std::make_unique<service::CancelWatch>(exchange_.call().cancelled(), std::move(on_gone));
}

Awaitable<Status> CallChannel::Write(std::string_view piece) {
  constexpr std::size_t kPieceBytes = 128 << 10;
  started_ = true;
  Status sent;
  for (; sent && !piece.empty(); piece.remove_prefix(std::min(piece.size(), kPieceBytes))) {
    sent = co_await Send(piece.substr(0, kPieceBytes));
  }
  co_return sent ? Ok() : service::ClientGone();
}

Status Configure(Request& request, git::Service service,
                 const google::protobuf::RepeatedPtrField<std::string>& options) {
  std::vector<std::string> settings = DefaultsFor(service);
  // The last rule that fits a reference decides, so all must be values of one variable.
  const std::string own =
      service == git::Service::kReceivePack ? "receive.hideRefs=" : "uploadpack.hideRefs=";
  for (const std::string& option : options) {
    // It says only how Git would store the objects.
    if (absl::StartsWithIgnoreCase(option, "receive.unpackLimit=") ||
        absl::StartsWithIgnoreCase(option, "transfer.unpackLimit=")) {
      continue;
    }
    settings.push_back(absl::StartsWithIgnoreCase(option, own)
                           ? "transfer.hideRefs=" + option.substr(own.size())
                           : option);
  }
  request.repository = service::WithOverlay(request.repository,
                                            QUORATE_TRY(service::ConfigOverlay::Parse(settings)));
  return Ok();
}

git::ProtocolVersion VersionOf(const std::string& git_protocol) {
  return git_protocol == "version=1" || git_protocol == "version=2"
             ? git::ParseGitProtocol(git_protocol)
             : git::ProtocolVersion::kV0;
}

Awaitable<Status> SendAdvertisement(Request& request, git::Service service,
                                    git::ProtocolVersion version, bool over_http,
                                    service::Channel& channel) {
  Result<service::ListingReader> listing = co_await service::Advertise(
      request.backend.services, request.caller, request.name, request.repository, service, version);
  if (!listing) {
    co_return listing.error();
  }
  std::string head;
  git::AppendPacket(head, fmt::format("# service={}\n", git::ServiceName(service)));
  git::AppendFlush(head);
  std::string_view first = listing->Next();
  git::TakePrefix(first, head);
  const std::string begin = (over_http ? head : "") + std::string(first);
  Status sent = co_await channel.Write(begin);
  while (sent && !listing->done()) {
    sent = co_await channel.Write(listing->Next());
  }
  co_return sent;
}

}  // namespace quorate::gitlab
