// Reads the feed of events within the rights of one caller.
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "access/events.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "service/request_context.h"
#include "txn/snapshot.h"

namespace quorate::service {

struct FeedQuery {
  std::string after{};  // A position. If it is empty, the page begins with the oldest event.
  std::string scope{access::kEverything};  // Only "*" includes the events without a scope.
  std::size_t limit = 1;
};

struct FeedItem {
  std::string position;
  access::Event event;
};

struct FeedPage {
  std::vector<FeedItem> items{};
  std::string next{};     // The position of the last event that was examined.
  bool has_more = false;  // The page may be empty all the same.
};

// Examines a bounded number of events. Fails with kConflict if events after `query.after` were
// removed. Blocks.
Result<FeedPage> ReadFeed(const cluster::Metadata& metadata, const txn::Snapshot& meta,
                          const RequestContext& reader, const FeedQuery& query);

// The form that the API and webhooks send.
nlohmann::ordered_json FeedItemJson(const FeedItem& item);

}  // namespace quorate::service
