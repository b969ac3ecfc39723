#include "service/events/read_events.h"

#include <optional>
#include <string_view>
#include <utility>

#include "base/field_error.h"
#include "cluster/meta/event_feed.h"
#include "service/authorize.h"
#include "service/events/name_history.h"

namespace quorate::service {
namespace {

// Applies the reader's present rights.
class FeedView {
 public:
  // The events to be judged follow the position `after`.
  FeedView(const cluster::Metadata& metadata, const txn::Snapshot& meta,
           const RequestContext& reader, std::string after)
      : metadata_(metadata), meta_(meta), reader_(reader), after_(std::move(after)) {}

  // Returns whether the reader gets the event. A name that it may not see must not select an event.
  Result<bool> Select(FeedItem& item, const std::string& scope) {
    return QUORATE_TRY(IsWithin(item, scope)) && QUORATE_TRY(Admit(item)) &&
           QUORATE_TRY(IsWithin(item, scope));
  }

 private:
  // A scope that is one repository also covers what happened under its former names.
  Result<bool> IsWithin(const FeedItem& item, const std::string& scope) {
    const access::Event& event = item.event;
    if (scope == access::kEverything || event.kind() == "feed" ||
        access::Covers(scope, event.scope) ||
        (event.type == "repository.renamed" && access::Covers(scope, event.source))) {
      return true;
    }
    return !access::IsPrefix(scope) && QUORATE_TRY(Follow(event.scope, item)) == scope;
  }

  // Returns false if the reader may not see the event. Removes names that it may not see.
  Result<bool> Admit(FeedItem& item) {
    access::Event& event = item.event;
    const std::string_view kind = event.kind();
    if (kind == "repository") {
      return AdmitForRepository(item);
    }
    if (kind == "token" || kind == "ssh_key") {
      return May(Action::kManageUsers, "") ||
             (May(Action::kManageCredentials, event.user) && IsOfPresentUser(event));
    }
    if (kind == "grant" || kind == "webhook" || kind == "mirror" || kind == "rule") {
      return access::IsPrefix(event.scope) ? May(Action::kShowSettings, event.scope)
                                           : MayForName(Action::kShowSettings, event.scope, item);
    }
    return kind == "feed" || May(Action::kManageUsers, "");
  }

  bool May(Action action, std::string_view scope) const {
    return IsAuthorized(metadata_.access, reader_, action, scope);
  }

  bool IsOfPresentUser(const access::Event& event) const {
    const std::optional<access::User> user = metadata_.access.FindUser(event.user);
    return user && user->created_unix_micros <= event.time_unix_micros;
  }

  // The first call reads the rest of the feed, which an administrator's requests usually avoid.
  Result<std::optional<std::string>> Follow(const std::string& name, const FeedItem& item) {
    if (!names_) {
      names_ = QUORATE_TRY(NameHistory::ReadAfter(meta_, after_));
    }
    return names_->Follow(name, item.position);
  }

  // A right on a prefix covers all that has happened below it. Any other right belongs to one repository.
  Result<bool> MayForName(Action action, const std::string& name, const FeedItem& item) {
    if (May(action, access::FolderOf(name))) {
      return true;
    }
    const std::optional<std::string> last = QUORATE_TRY(Follow(name, item));
    return last && May(action, *last);
  }

  Result<bool> AdmitForRepository(FeedItem& item) {
    access::Event& event = item.event;
    const bool is_renaming = event.type == "repository.renamed";
    const bool is_public = is_renaming || event.type == "repository.created" ||
                           event.type == "repository.changed" || event.type == "repository.deleted";
    if (!is_public) {
      return MayForName(Action::kConfigure, event.scope, item);
    }
    const bool sees_source =
        !event.source.empty() && QUORATE_TRY(MayForName(Action::kRead, event.source, item));
    const bool sees_name = QUORATE_TRY(MayForName(Action::kRead, event.scope, item));
    event.source = sees_source ? event.source : "";
    event.scope = sees_name ? event.scope : "";
    return sees_name || (is_renaming && sees_source);
  }

  const cluster::Metadata& metadata_;
  const txn::Snapshot& meta_;
  const RequestContext& reader_;
  const std::string after_;
  std::optional<NameHistory> names_;
};

nlohmann::ordered_json TextOrNull(const std::string& text) {
  return text.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(text);
}

}  // namespace

Result<FeedPage> ReadFeed(const cluster::Metadata& metadata, const txn::Snapshot& meta,
                          const RequestContext& reader, const FeedQuery& query) {
  constexpr std::size_t kExaminedMax = 10'000;
  constexpr std::size_t kPageBytesMax = 4 << 20;
  const std::string start = QUORATE_TRY(cluster::FindStartOfFeed(meta));
  FeedPage page{.next = query.after.empty() ? start : query.after};
  if (page.next < start) {
    return FieldError("after",
                      "events after that position are no longer kept. Read the present state, and "
                      "continue without \"after\"",
                      Code::kConflict);
  }
  FeedView view(metadata, meta, reader, page.next);
  Result<bool> is_admitted = false;
  std::size_t examined = 0;
  std::size_t bytes = 0;
  const auto take = [&](std::string_view position, access::Event event) {
    page.has_more =
        page.items.size() == query.limit || ++examined > kExaminedMax || bytes > kPageBytesMax;
    if (page.has_more) {
      return false;
    }
    page.next = position;
    FeedItem item{page.next, std::move(event)};
    is_admitted = view.Select(item, query.scope);
    if (is_admitted && *is_admitted) {
      bytes += item.event.details.size();
      page.items.push_back(std::move(item));
    }
    return is_admitted.has_value();
  };
  QUORATE_TRY(cluster::ForEachEventAfter(meta, std::string(page.next), take));
  QUORATE_TRY(is_admitted);
  return page;
}

nlohmann::ordered_json FeedItemJson(const FeedItem& item) {
  using Document = nlohmann::ordered_json;
  const access::Event& event = item.event;
  const Document details = Document::parse(event.details, nullptr, /*allow_exceptions=*/false);
  return {{"position", item.position},
          {"type", event.type},
          {"time_unix_micros", event.time_unix_micros},
          {"outcome", event.is_uncertain ? "unknown" : "committed"},
          {"actor", event.author.actor},
          {"credential", TextOrNull(event.author.credential)},
          {"request_id", TextOrNull(event.author.request)},
          {"scope", TextOrNull(event.scope)},
          {"name", TextOrNull(event.name)},
          {"user", TextOrNull(event.user)},
          {"source", TextOrNull(event.source)},
          {"partition",
           event.partition == PartitionId{} ? Document() : Document(event.partition.value)},
          {"details", details.is_object() ? details : Document::object()}};
}

}  // namespace quorate::service
