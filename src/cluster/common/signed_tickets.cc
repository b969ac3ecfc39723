#include "cluster/common/signed_tickets.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/hmac.h"
#include "cluster/common/tickets.h"
#include "proto/refer.pb.h"

namespace quorate::cluster {
namespace {

std::string SealTicket(std::string_view key, std::string_view bytes) {
  return HexEncode(bytes) + "." + HexEncode(HmacSha256(key, bytes));
}

}  // namespace

std::string TicketSigner::Sign(const ReferredClient& client, PartitionId partition,
                               std::chrono::nanoseconds now) {
  last_ = std::max(last_ + std::chrono::nanoseconds(1), now + ahead_);
  proto::SignedTicket ticket;
  ticket.set_signer(self_.value);
  ticket.set_clock_nanos(last_.count());
  ticket.set_partition(partition.value);
  ticket.set_actor(client.actor);
  ticket.set_caller(client.caller);
  return SealTicket(key_, ticket.SerializeAsString());
}

std::string SignedTickets::GrantKey(NodeId signer, std::string random) {
  const MutexLock lock(mutex_);
  return accounts_.try_emplace(signer, Account{.key = std::move(random)}).first->second.key;
}

std::optional<SignedTickets::Redeemed> SignedTickets::Redeem(std::string_view ticket,
                                                             std::chrono::nanoseconds now) {
  const std::optional<std::string> bytes = HexDecode(ticket.substr(0, ticket.find('.')));
  proto::SignedTicket claim;
  if (!bytes || !claim.ParseFromString(*bytes) || claim.partition() == 0) {
    return std::nullopt;
  }
  const std::chrono::nanoseconds time(claim.clock_nanos());
  if (time < now - Tickets::kLifetime || time > now + Tickets::kLifetime) {
    return std::nullopt;
  }
  const MutexLock lock(mutex_);
  const auto account = accounts_.find(NodeId{claim.signer()});
  // Compares digests, so that the duration reveals nothing of the right signature.
  if (account == accounts_.end() ||
      Sha256(ticket) != Sha256(SealTicket(account->second.key, *bytes)) ||
      !account->second.Spend(time)) {
    return std::nullopt;
  }
  return Redeemed{.signer = account->first,
                  .client = {.actor = claim.actor(),
                             .caller = claim.caller(),
                             .signed_for = PartitionId{claim.partition()}}};
}

bool SignedTickets::Account::Spend(std::chrono::nanoseconds time) {
  const bool is_full = spent.size() == kSpentMax;
  if ((is_full && time < *spent.begin()) || !spent.insert(time).second) {
    return false;
  }
  if (is_full) {
    spent.erase(spent.begin());
  }
  return true;
}

}  // namespace quorate::cluster
