#include "mirror/own_refs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "git/config/import_marks.h"
#include "git/config/mirror_marks.h"
#include "txn/actors.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::mirror {
namespace {

constexpr std::string_view kActorPrefix = "mirror/";
constexpr std::size_t kActorsMax = 20;

std::string ActorOfMirror(const access::Mirror& mirror) {
  return std::string(kActorPrefix) + mirror.name;
}

std::string EncodeAgreement(const Agreement& agreement) {
  return fmt::format("{:016x} {} {}{}{}", agreement.mirror,
                     agreement.transaction.empty() ? "-" : agreement.transaction,
                     fmt::join(agreement.actors, " "), agreement.refs.empty() ? "" : " ",
                     fmt::join(agreement.refs, " "));
}

// An administrator can edit the variable. A malformed value covers no reference.
Result<std::optional<Agreement>> FindStoredAgreement(const txn::Snapshot& snapshot,
                                                     RepositoryId repository) {
  const auto values = QUORATE_TRY(snapshot.FindConfig(repository, git::kMirrorAgreementVariable));
  if (values.empty()) {
    return std::optional<Agreement>();
  }
  Agreement agreement;
  std::istringstream words(values.back());
  words >> std::hex >> agreement.mirror >> agreement.transaction;
  for (std::string word; words >> word;) {
    (word.starts_with(kActorPrefix) ? agreement.actors : agreement.refs).push_back(word);
  }
  return std::optional(std::move(agreement));
}

// The stored agreement, or else the one that the last pull of release 0.4 implies.
Result<Agreement> FindAgreement(const txn::Snapshot& snapshot, RepositoryId repository,
                                const access::Mirror& mirror) {
  if (std::optional<Agreement> stored = QUORATE_TRY(FindStoredAgreement(snapshot, repository))) {
    return *std::move(stored);
  }
  Agreement implied;
  const std::string actor = ActorOfMirror(mirror);
  const std::string base_after_pull = fmt::format("{}/{}", txn::kActorOfBases, actor);
  QUORATE_TRY(snapshot.ForEachEvent(repository, [&](const txn::RefEvent& event) {
    const bool is_pull = event.actor == actor || event.actor == base_after_pull;
    if (is_pull) {
      implied = {.transaction = HexEncode(event.transaction_id), .refs = mirror.refs};
    }
    return !is_pull;
  }));
  return implied;
}

// The prefix alone proves nothing, because the actors of a user named "mirror" have it too.
bool IsKnownMirror(const std::string& actor, const Agreement& agreement) {
  return std::ranges::count(agreement.actors, actor) > 0;
}

std::vector<std::string> WithNewest(std::vector<std::string> actors, const std::string& actor) {
  std::erase(actors, actor);
  if (actors.size() >= kActorsMax) {
    actors.erase(actors.begin());
  }
  actors.push_back(actor);
  return actors;
}

}  // namespace

Result<Agreement> ReadAgreement(const txn::Snapshot& snapshot, RepositoryId repository) {
  return QUORATE_TRY(FindStoredAgreement(snapshot, repository)).value_or(Agreement());
}

Result<Agreement> AgreementAfterRun(const txn::Snapshot& snapshot, RepositoryId repository,
                                    const access::Mirror& mirror) {
  const std::vector<txn::RefEvent> newest = QUORATE_TRY(snapshot.History(repository, "", 1));
  return Agreement{.mirror = mirror.id,
                   .transaction = newest.empty() ? "" : HexEncode(newest.front().transaction_id),
                   .refs = mirror.refs};
}

Status WriteAgreement(cluster::Repository& repository, const access::Mirror& mirror,
                      const Agreement& agreement) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const Agreement former = QUORATE_TRY(ReadAgreement(transaction.snapshot(), repository.id()));
    Agreement next = agreement;
    next.actors = WithNewest(former.actors, ActorOfMirror(mirror));
    return transaction.StageConfig(repository.id(), git::kMirrorAgreementVariable, std::nullopt,
                                   {EncodeAgreement(next)});
  };
  return txn::StatusOf(
      txn::RunTransaction(repository.transactions(), {.actor = ActorOfMirror(mirror)}, stage));
}

Status PinAgreement(cluster::Repository& repository, const access::Mirror& mirror) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  const Agreement agreement = QUORATE_TRY(FindAgreement(snapshot, repository.id(), mirror));
  return IsKnownMirror(ActorOfMirror(mirror), agreement)
             ? Ok()
             : WriteAgreement(repository, mirror, agreement);
}

Status DetachAgreement(cluster::Repository& repository, const access::Mirror& before) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  Agreement agreement = QUORATE_TRY(FindAgreement(snapshot, repository.id(), before));
  if (std::exchange(agreement.mirror, 0) == 0 && agreement.transaction.empty()) {
    return Ok();
  }
  return WriteAgreement(repository, before, agreement);
}

Result<std::set<std::string>> FindForeignRefs(const txn::Snapshot& snapshot,
                                              RepositoryId repository, const access::Mirror& mirror,
                                              std::set<std::string> names) {
  if (names.empty()) {
    return names;
  }
  const Agreement agreement = QUORATE_TRY(FindAgreement(snapshot, repository, mirror));
  const access::Mirror agreed{.refs = agreement.refs};
  bool has_reached_agreement = false;
  std::map<Lsn, std::set<std::string>> set_by_others;
  QUORATE_TRY(snapshot.ForEachEvent(repository, [&](const txn::RefEvent& event) {
    // A base that is newer than the agreement has no pushes to its references, if the same mirror still runs.
    if (!has_reached_agreement &&
        (HexEncode(event.transaction_id) == agreement.transaction ||
         (event.actor.starts_with(txn::kActorOfBases) && agreement.mirror == mirror.id))) {
      has_reached_agreement = true;
      std::erase_if(names, [&agreed](const std::string& name) { return agreed.Covers(name); });
    }
    if (names.erase(event.name) > 0 && event.actor != ActorOfMirror(mirror) &&
        !IsKnownMirror(event.actor, agreement)) {
      set_by_others[event.lsn].insert(event.name);
    }
    return !names.empty();
  }));
  for (auto& [lsn, of_entry] : set_by_others) {
    if (!git::IsImport(QUORATE_TRY(snapshot.PushOptionsOf(repository, lsn)))) {
      names.merge(of_entry);
    }
  }
  return names;
}

}  // namespace quorate::mirror
