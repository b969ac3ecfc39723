#include "txn/changes.h"

#include <algorithm>
#include <utility>

namespace quorate::txn {
namespace {

constexpr std::size_t kPageMovesMax = 100'000;   // Once there is something to return.
constexpr std::size_t kPageBytesMax = 64 << 20;  // The same, for names and values.

template <class Event>
void SetOrigin(CommittedChange& change, Event& event) {
  change.transaction_id = std::move(event.transaction_id);
  change.actor = std::move(event.actor);
  change.time_unix_micros = event.time_unix_micros;
}

Result<CommittedChange> ChangeAt(const Snapshot& snapshot, RepositoryId repository, Lsn lsn) {
  CommittedChange change;
  change.lsn = lsn;
  for (RefEvent& event : QUORATE_TRY(snapshot.EventsOf(repository, lsn))) {
    SetOrigin(change, event);
    change.moves.push_back({.name = std::move(event.name),
                            .before = std::move(event.before),
                            .after = std::move(event.after)});
  }
  for (ConfigEvent& event : QUORATE_TRY(snapshot.ConfigEventsOf(repository, lsn))) {
    SetOrigin(change, event);
    change.configs.push_back({.name = std::move(event.name),
                              .before = std::move(event.before),
                              .after = std::move(event.after)});
  }
  for (LfsEvent& event : QUORATE_TRY(snapshot.LfsEventsOf(lsn))) {
    SetOrigin(change, event);
    change.lfs.push_back({.key = std::move(event.name),
                          .before = std::move(event.before),
                          .after = std::move(event.after)});
  }
  // The history has the last change first.
  std::ranges::reverse(change.moves);
  std::ranges::reverse(change.configs);
  std::ranges::reverse(change.lfs);
  return change;
}

std::size_t TextBytesOf(const CommittedChange& change) {
  std::size_t bytes = 0;
  for (const CommittedChange::Move& move : change.moves) {
    bytes += move.name.size();
  }
  for (const CommittedChange::ConfigMove& move : change.configs) {
    for (const std::vector<std::string>* values : {&move.before, &move.after}) {
      for (const std::string& value : *values) {
        bytes += value.size();
      }
    }
  }
  for (const CommittedChange::LfsMove& move : change.lfs) {
    bytes += move.key.size();
  }
  return bytes;
}

}  // namespace

Result<std::vector<CommittedChange>> ReadChanges(const Snapshot& snapshot, const Consumer& consumer,
                                                 std::size_t count_max, ChangeKinds kinds) {
  std::vector<CommittedChange> changes;
  std::size_t moves = 0;
  std::size_t bytes = 0;
  Lsn read = consumer.acknowledged;
  while (changes.size() < count_max && moves < kPageMovesMax && bytes < kPageBytesMax) {
    const auto next = QUORATE_TRY(snapshot.FindChangeAfter(consumer.repository, read, kinds));
    if (!next) {
      break;
    }
    CommittedChange change = QUORATE_TRY(ChangeAt(snapshot, consumer.repository, *next));
    moves += change.moves.size() + change.configs.size() + change.lfs.size();
    bytes += TextBytesOf(change);
    changes.push_back(std::move(change));
    read = *next;
  }
  return changes;
}

}  // namespace quorate::txn
