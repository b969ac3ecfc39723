#include "service/lfs/credential.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/access_changes.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/hmac.h"
#include "net/hop.h"
#include "service/authenticate.h"
#include "service/read_repository.h"
#include "txn/snapshot.h"

namespace quorate::service {
namespace {

constexpr std::string_view kLfsCredentialPrefix = "qlfs_";
constexpr std::chrono::hours kLfsCredentialLifetime(24);

std::int64_t UnixSecondsOf(const Services& services) {
  return services.deps.clock.WallUnix() / std::chrono::seconds(1);
}

Error BadLfsCredential() {
  return {Code::kUnauthenticated, "the credential for Git LFS is invalid or has expired"};
}

std::string EncodePermit(const LfsPermit& permit) {
  std::string bytes;
  AppendBigEndian64(bytes, static_cast<std::uint64_t>(permit.expires_unix));
  return bytes + fmt::format("{}\n{}\n{}", permit.operation, permit.record, permit.repository);
}

std::optional<LfsPermit> DecodePermit(std::string_view bytes) {
  constexpr std::size_t kTimeBytes = 8;
  const std::size_t first = bytes.find('\n', kTimeBytes);
  const std::size_t second = first == std::string_view::npos ? first : bytes.find('\n', first + 1);
  if (second == std::string_view::npos) {
    return std::nullopt;
  }
  return LfsPermit{.repository = std::string(bytes.substr(second + 1)),
                   .operation = std::string(bytes.substr(kTimeBytes, first - kTimeBytes)),
                   .record = std::string(bytes.substr(first + 1, second - first - 1)),
                   .expires_unix = static_cast<std::int64_t>(ReadBigEndian64(bytes))};
}

Result<access::Caller> OwnerOfPermit(const Services& services, const LfsPermit& permit) {
  Result<access::Caller> owner = services.deps.node.access().AuthenticateRecord(permit.record);
  if (owner || owner.error().code() == Code::kUnavailable) {
    return owner;
  }
  return Error(Code::kUnauthenticated, owner.error().message());
}

// An SSH key that is removed and added again has the same record, but another owner, name or time.
std::string SignatureOf(const Services& services, const std::string& key, const LfsPermit& permit,
                        const access::Caller& owner) {
  std::int64_t added = 0;
  if (owner.over_ssh) {
    for (const access::SshKey& ssh_key : services.deps.node.access().KeysOf(owner.user)) {
      added = ssh_key.name == owner.credential ? ssh_key.created_unix : added;
    }
  }
  const std::string text = fmt::format("lfs\n{}\n{}\n", owner.ToString(), added);
  return HexEncode(HmacSha256(key, text + EncodePermit(permit)));
}

using MaybeSigningKey = Result<std::optional<std::string>>;

Awaitable<MaybeSigningKey> ReadSigningKey(const Services& services) {
  return net::OnPool(services.deps.lfs_bytes, [&services]() -> MaybeSigningKey {
    const txn::Snapshot meta = QUORATE_TRY(services.deps.node.meta().LocalSnapshot());
    return meta.FindKey(access::kSigningKey);
  });
}

Awaitable<Status> CreateSigningKey(const Services& services) {
  return net::OnPool(services.deps.lfs_waits, [&services] {
    return services.deps.node.metadata().ChangeAccess("quorate").CreateSigningKey();
  });
}

// Another node may have created the key a moment ago.
Awaitable<Status> AwaitSigningKey(const Services& services) {
  const Result<txn::Snapshot> current = co_await TakeSnapshot(services.deps.node.meta());
  co_return current ? Ok() : Status(current.error());
}

// Calls `if_missing` if this node has no key, and then looks again.
Awaitable<Result<std::string>> FindSigningKey(const Services& services,
                                              Awaitable<Status> (*if_missing)(const Services&)) {
  MaybeSigningKey key = co_await ReadSigningKey(services);
  if (key && !*key) {
    const Status current = co_await if_missing(services);
    if (!current) {
      co_return Error(Code::kUnavailable, current.error().message());
    }
    key = co_await ReadSigningKey(services);
  }
  if (!key || !*key) {
    co_return key ? BadLfsCredential() : key.error();
  }
  co_return **key;
}

}  // namespace

std::int64_t LfsExpiryFor(const Services& services, const access::Caller& caller) {
  const std::int64_t latest =
      UnixSecondsOf(services) + kLfsCredentialLifetime / std::chrono::seconds(1);
  return caller.expires_unix == 0 ? latest : std::min(latest, caller.expires_unix);
}

Awaitable<Result<std::string>> SignLfsPermit(const Services& services, LfsPermit permit) {
  const Result<std::string> key = co_await FindSigningKey(services, CreateSigningKey);
  const Result<access::Caller> owner = OwnerOfPermit(services, permit);
  if (!key || !owner) {
    co_return key ? owner.error() : key.error();
  }
  co_return fmt::format("{}{}.{}", kLfsCredentialPrefix, Base64Encode(EncodePermit(permit)),
                        SignatureOf(services, *key, permit, *owner));
}

bool IsLfsCredential(std::string_view token) {
  return token.starts_with(kLfsCredentialPrefix);
}

Awaitable<Result<PermittedCaller>> AuthenticateLfs(const Services& services, std::string credential,
                                                   bool may_be_stale) {
  const std::string_view text = std::string_view(credential).substr(kLfsCredentialPrefix.size());
  const std::size_t dot = text.find('.');
  const std::optional<LfsPermit> permit =
      DecodePermit(Base64Decode(text.substr(0, dot)).value_or(""));
  if (dot == std::string_view::npos || !permit || permit->expires_unix <= UnixSecondsOf(services)) {
    co_return BadLfsCredential();
  }
  // Makes this node confirm that it knows the current users.
  const Credential none{.may_be_stale = may_be_stale};
  const Result<access::Caller> confirmed = co_await Authenticate(services, none);
  if (!confirmed) {
    co_return confirmed.error();
  }
  const Result<std::string> key = co_await FindSigningKey(services, AwaitSigningKey);
  Result<access::Caller> owner = OwnerOfPermit(services, *permit);
  if (!key || !owner) {
    // Without a valid signature, a client must not learn which keys and tokens exist.
    const Error& error = key ? owner.error() : key.error();
    co_return error.code() == Code::kUnauthenticated ? BadLfsCredential() : error;
  }
  // Compares hashes, so that the time of the answer says nothing about the signature.
  if (Sha256(text.substr(dot + 1)) != Sha256(SignatureOf(services, *key, *permit, *owner))) {
    co_return BadLfsCredential();
  }
  owner->expires_unix = permit->expires_unix;
  if (permit->operation != "upload") {
    owner->level_max = std::min(owner->level_max, access::Level::kRead);
  }
  PermittedCaller permitted{.caller = *std::move(owner), .permit = *permit};
  co_return permitted;
}

}  // namespace quorate::service
