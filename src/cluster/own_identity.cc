#include "cluster/own_identity.h"

#include <utility>

namespace quorate::cluster {

void OwnIdentity::SetPeerAddress(std::string address) {
  const MutexLock lock(mutex_);
  peer_address_ = std::move(address);
}

void OwnIdentity::SetHttpAddress(std::string address) {
  const MutexLock lock(mutex_);
  http_address_ = std::move(address);
}

void OwnIdentity::SetCertificate(std::string fingerprint) {
  const MutexLock lock(mutex_);
  certificate_ = std::move(fingerprint);
}

void OwnIdentity::SetOldestVersion(std::uint32_t version) {
  const MutexLock lock(mutex_);
  oldest_version_ = version;
}

std::string OwnIdentity::peer_address() const {
  const MutexLock lock(mutex_);
  return peer_address_;
}

peer::Versions OwnIdentity::versions() const {
  const MutexLock lock(mutex_);
  return {.min = oldest_version_, .max = deps_.version.own()};
}

peer::Identity OwnIdentity::ForPeers() const {
  const peer::Versions spoken = versions();
  const MutexLock lock(mutex_);
  const NodeIdentity& identity = *deps_.records.identity();
  return {.cluster = identity.cluster,
          .node = identity.node,
          .incarnation = identity.incarnation,
          .peer_address = peer_address_,
          .http_address = http_address_,
          .versions = spoken};
}

Referral OwnIdentity::ForRequests() const {
  const MutexLock lock(mutex_);
  return {.node = deps_.records.identity()->node,
          .http_address = http_address_,
          .certificate = certificate_};
}

Status OwnIdentity::Announce() {
  QUORATE_TRY(deps_.version.Announce());
  const peer::Identity identity = ForPeers();
  return deps_.nodes.Announce(identity.node, {.incarnation = identity.incarnation,
                                              .peer_address = identity.peer_address,
                                              .http_address = identity.http_address,
                                              .zone = deps_.options.zone,
                                              .hold = deps_.options.hold});
}

}  // namespace quorate::cluster
