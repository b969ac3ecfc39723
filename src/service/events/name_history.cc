#include "service/events/name_history.h"

#include <algorithm>

#include "cluster/meta/event_feed.h"

namespace quorate::service {

Result<NameHistory> NameHistory::ReadAfter(const txn::Snapshot& meta, std::string_view position) {
  NameHistory history;
  const auto note = [&history](std::string_view at, const access::Event& event) {
    const std::string entry(cluster::EntryOf(at));
    if (event.type == "repository.renamed") {
      history.turns_[event.source].push_back({.entry = entry, .next_name = event.scope});
    }
    if (event.type == "repository.renamed" || event.type == "repository.created") {
      history.turns_[event.scope].push_back({.entry = entry, .is_start = true});
    }
    return true;
  };
  QUORATE_TRY(cluster::ForEachEventAfter(meta, cluster::EntryOf(position), note));
  return history;
}

// The events of one entry happen together, so their order does not count.
std::optional<std::string> NameHistory::Follow(std::string name, std::string_view position) const {
  for (std::string_view entry = cluster::EntryOf(position);;) {
    const auto found = turns_.find(name);
    if (found == turns_.end()) {
      return name;
    }
    auto turn = std::ranges::lower_bound(found->second, entry, {}, &Turn::entry);
    if (turn != found->second.end() && turn->is_start && turn->entry == entry) {
      ++turn;
    }
    if (turn == found->second.end()) {
      return name;
    }
    if (turn->is_start) {
      return std::nullopt;
    }
    name = turn->next_name;
    entry = turn->entry;
  }
}

}  // namespace quorate::service
