#include "peer/internal/certificate_probe.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>

#include "peer/internal/dial.h"

namespace quorate::peer::internal {
namespace {

// In TLS 1.3 a client learns of its refusal only when it reads, so the introduction is a part of the trial.
Awaitable<void> DialForProbe(Core& core, Strand strand, std::string address, TlsContext tls,
                             Callback<Status> done) {
  const Result<Dialed> dialed =
      co_await Dial(core, strand, address, tls, std::nullopt, NodeId{}, /*patient=*/true);
  // A node that refuses the introduction has accepted the certificate.
  const bool accepted = dialed || dialed.error().code() == Code::kInvalidArgument;
  std::move(done)(accepted ? Ok() : Status(dialed.error()));
}

Status TryConnection(Core& core, const std::string& address, const TlsContext& tls,
                     const env::Cancelled& cancelled) {
  const Strand strand = core.NewStrand();
  return env::Await<Status>(
             {.cancelled = cancelled},
             [&](Callback<Status> done) {
               Spawn(strand, [&core, strand, address, tls, done = std::move(done)]() mutable {
                 return DialForProbe(core, strand, address, tls, std::move(done));
               });
             })
      .value_or(Error(Code::kCancelled, "this node is stopping"));
}

}  // namespace

Status TryCertificates(Core& core, const std::vector<PeerState>& peers, const TlsContext& candidate,
                       const env::Cancelled& cancelled) {
  for (const PeerState& peer : peers) {
    const Status tried =
        peer.alive ? TryConnection(core, peer.address, candidate, cancelled) : Ok();
    const bool objects = !tried && TryConnection(core, peer.address, core.tls(), cancelled);
    if (cancelled()) {
      return Error(Code::kCancelled, "this node is stopping");
    }
    if (objects) {
      return Error(Code::kUnavailable,
                   fmt::format("a trial connection to node {} fails with the new files: {}",
                               peer.node.value, tried.error().message()));
    }
  }
  return Ok();
}

}  // namespace quorate::peer::internal
