// An event says who has changed what. cluster::EventFeed stores events, and docs/reference/feed_events.md lists their types.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "txn/key_update.h"

namespace quorate::access {

struct Author {
  std::string actor = "quorate";  // A user, an account, an address, or a job of the server.
  std::string credential{};       // The name of the user's token, key or job.
  std::string request{};          // The id of the request.
};

// `actor` is as in the history of a repository: "ann/laptop".
Author AuthorOfActor(std::string_view actor);

// It never has a secret. Members that do not apply are empty.
struct Event {
  std::string type{};  // "token.created"
  Author author{};
  std::string scope{};  // A repository, a prefix or "*".
  std::string name{};   // Of the user, group, token, key, webhook, script or mirror.
  std::string user{};   // The owner of a credential.
  std::string
      source{};  // The former name of a repository, its origin, or what it is restored from.
  PartitionId partition{};
  std::string details = "{}";  // A JSON object.
  bool is_uncertain = false;   // The change was begun, and its outcome is unknown.
  // The feed sets these two.
  std::int64_t time_unix_micros = 0;
  NodeId node{};

  // Returns "token" for "token.created".
  std::string_view kind() const { return std::string_view(type).substr(0, type.find('.')); }
};

std::string Encode(const Event& event);
// Fails with kCorruption.
Result<Event> DecodeEvent(std::string_view bytes);

// Returns the events, without an author, for the keys of records.h that one transaction changes.
// No handler chooses what to record, so none can forget a change.
std::vector<Event> DescribeChanges(const std::vector<txn::KeyUpdate>& updates,
                                   std::int64_t now_unix);

}  // namespace quorate::access
