#include "archive/restore/repeated_moves.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "access/names.h"
#include "access/records.h"

namespace quorate::archive {
namespace {

class MovePlanner {
 public:
  MovePlanner(const Contents& contents, const LaterNames& later) {
    for (const auto& [key, value] : contents.server.records) {
      NoteSetting(key, value);
    }
    // A repository that the restore leaves out keeps its name too, because its settings are restored.
    for (const auto& [repository, name] : FindRepositoryNames(contents.server.records)) {
      taken_.insert(name);
    }
    for (const ArchivedRepository& archived : contents.repositories) {
      taken_.insert(archived.name);
      const auto found = later.find({archived.partition, archived.identity.random});
      if (found != later.end()) {
        NoteRename(archived, found->second);
      }
    }
  }

  // A repository that still exists gets its name before a deleted one that has had the same.
  std::vector<RepeatedMove> Plan() && {
    std::vector<std::pair<bool, std::string>> order;
    order.reserve(pending_.size());
    for (const auto& [from, pending] : pending_) {
      order.emplace_back(pending.is_deleted, from);
    }
    std::ranges::sort(order);
    for (const auto& [is_deleted, from] : order) {
      PlaceChain(from);
    }
    return std::move(moves_);
  }

 private:
  struct Pending {
    RepeatedMove move;
    PartitionId partition;
    bool is_deleted = false;
  };

  void NoteSetting(const std::string& encoded, const std::string& value) {
    const std::optional<access::Key> key = access::ParseKey(encoded);
    if (key && key->kind == access::Key::Kind::kGrant && access::IsPrefix(key->second)) {
      granted_prefixes_.insert(key->second);
    } else if (key && key->kind == access::Key::Kind::kToken) {
      // Its user may have rights on both names.
      if (const auto token = access::DecodeToken(value); token && access::IsPrefix(token->scope)) {
        granted_prefixes_.insert(token->scope);
      }
    } else if (key && key->kind == access::Key::Kind::kScript) {
      script_events_[key->second].insert(key->first);
    }
  }

  void NoteRename(const ArchivedRepository& archived, const LaterName& later) {
    RepeatedMove move{.from = archived.name, .later = later.name};
    for (const std::string_view scope : access::ScopesCovering(archived.name)) {
      if (granted_prefixes_.contains(scope) && !access::Covers(scope, later.name)) {
        move.prefixes.emplace_back(scope);
      }
    }
    if (!move.prefixes.empty()) {
      pending_[archived.name] = {
          .move = std::move(move), .partition = archived.partition, .is_deleted = later.is_deleted};
    }
  }

  // The holder of the wanted name moves first, if it moves at all.
  void PlaceChain(const std::string& first) {
    std::vector<Pending> chain;
    for (auto next = pending_.find(first); next != pending_.end();
         next = pending_.find(chain.back().move.later)) {
      chain.push_back(std::move(pending_.extract(next).mapped()));
    }
    for (; !chain.empty(); chain.pop_back()) {
      Pending& pending = chain.back();
      RepeatedMove& move = pending.move;
      move.to = IsLaterNameFree(move) ? move.later : ChooseSpareName(move.later, pending.partition);
      taken_.erase(move.from);
      taken_.insert(move.to);
      script_events_.erase(move.from);
      moves_.push_back(std::move(move));
    }
  }

  // A name has only one script for each event.
  bool IsLaterNameFree(const RepeatedMove& move) const {
    const auto own = script_events_.find(move.from);
    const auto there = script_events_.find(move.later);
    const auto is_there = [&](const std::string& event) { return there->second.contains(event); };
    return !taken_.contains(move.later) &&
           (own == script_events_.end() || there == script_events_.end() ||
            std::ranges::none_of(own->second, is_there));
  }

  // Only prefixes of `wanted` cover it. Without room for the suffix, it is in no folder.
  std::string ChooseSpareName(const std::string& wanted, PartitionId partition) const {
    constexpr std::size_t kStemBytesMax = 960;
    const std::string stem = wanted.size() <= kStemBytesMax ? wanted + "." : "";
    std::string name = fmt::format("{}moved-{}", stem, partition.value);
    while (taken_.contains(name) || script_events_.contains(name)) {
      name += "_";
    }
    return name;
  }

  std::set<std::string, std::less<>> granted_prefixes_;
  std::map<std::string, std::set<std::string>> script_events_;  // By scope.
  std::set<std::string> taken_;
  std::map<std::string, Pending> pending_;  // By the name at the moment.
  std::vector<RepeatedMove> moves_;
};

}  // namespace

std::string RepeatedMove::Describe(bool is_revived) const {
  std::string right =
      fmt::format("access to {} through the grants or tokens for {}. It was renamed to {}", from,
                  fmt::join(prefixes, " and "), later);
  if (is_revived) {
    return right;
  }
  return right + (to == later ? ", and is restored under that name"
                              : ", which is taken, so it is restored as " + to);
}

std::vector<RepeatedMove> PlanMoves(const Contents& contents, const LaterNames& later) {
  return MovePlanner(contents, later).Plan();
}

void ApplyMoves(const std::vector<RepeatedMove>& moves, Contents& contents) {
  std::map<std::string, std::string> names;
  for (const RepeatedMove& move : moves) {
    names.emplace(move.from, move.to);
  }
  for (ArchivedRepository& archived : contents.repositories) {
    if (const auto moved = names.find(archived.name); moved != names.end()) {
      // The segments of a repository without a random id are recognized by its name.
      archived.identity.first_name = std::string(archived.identity.NameInSegments(archived.name));
      archived.name = moved->second;
    }
  }
  std::ranges::sort(contents.repositories, {}, &ArchivedRepository::name);
}

}  // namespace quorate::archive
