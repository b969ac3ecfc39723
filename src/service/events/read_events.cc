#include "service/events/read_events.h"

#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/field_error.h"
#include "cluster/meta/event_feed.h"
#include "service/authorize.h"

namespace quorate::service {
namespace {

// Applies the reader's present rights.
class FeedView {
 public:
  // The events to be judged follow the position `after`.
  static Result<FeedView> Of(const cluster::Metadata& metadata, const txn::Snapshot& meta,
                             const RequestContext& reader, std::string after) {
    return FeedView(metadata, meta, reader, std::move(after),
                    QUORATE_TRY(cluster::FindEndOfFeed(meta)));
  }

  // A scope that is one repository also covers what happened under its former names.
  bool IsWithin(const FeedItem& item, const std::string& scope) const {
    const access::Event& event = item.event;
    if (scope == access::kEverything || event.kind() == "feed" ||
        access::Covers(scope, event.scope) ||
        (event.type == "repository.renamed" && access::Covers(scope, event.source))) {
      return true;
    }
    return !access::IsPrefix(scope) && !event.scope.empty() &&
           (event.partition == PartitionId{} ? metadata_.access.PresentName(event.scope) == scope
                                             : FindPresentName(item) == scope);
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
                                           : MayForName(Action::kShowSettings, item);
    }
    return kind == "feed" || May(Action::kManageUsers, "");
  }

 private:
  struct Naming {
    std::string position;
    PartitionId partition;
  };

  FeedView(const cluster::Metadata& metadata, const txn::Snapshot& meta,
           const RequestContext& reader, std::string after, std::string_view end)
      : metadata_(metadata),
        meta_(meta),
        reader_(reader),
        after_(std::move(after)),
        era_(cluster::EraOf(end)) {}

  bool May(Action action, std::string_view scope) const {
    return IsAuthorized(metadata_.access, reader_, action, scope);
  }

  bool IsOfPresentUser(const access::Event& event) const {
    const std::optional<access::User> user = metadata_.access.FindUser(event.user);
    return user && user->created_unix_micros <= event.time_unix_micros;
  }

  // Partitions of an earlier era may have had other ids.
  std::optional<std::string> FindPresentName(const FeedItem& item) const {
    return item.position.starts_with(era_) ? metadata_.catalog.FindName(item.event.partition)
                                           : std::nullopt;
  }

  // Returns whether another repository has got the event's name afterwards. The first call reads the rest of the feed.
  Result<bool> IsNameReused(const FeedItem& item) {
    if (!last_namings_) {
      last_namings_.emplace();
      QUORATE_TRY(cluster::ForEachEventAfter(
          meta_, after_, [this](std::string_view position, const access::Event& event) {
            if (event.type == "repository.created" || event.type == "repository.renamed") {
              (*last_namings_)[event.scope] = {std::string(position), event.partition};
            }
            return true;
          }));
    }
    const auto last = last_namings_->find(item.event.scope);
    return last != last_namings_->end() && last->second.position > item.position &&
           last->second.partition != item.event.partition;
  }

  // A right on a name alone does not reveal the history of a former repository of that name.
  Result<bool> MayForName(Action action, const FeedItem& item) {
    const std::string& name = item.event.scope;
    if (const std::optional<std::string> present = FindPresentName(item)) {
      return May(action, *present);
    }
    return May(action, access::FolderOf(name)) ||
           (May(action, name) && !QUORATE_TRY(IsNameReused(item)));
  }

  Result<bool> AdmitForRepository(FeedItem& item) {
    access::Event& event = item.event;
    const bool is_renaming = event.type == "repository.renamed";
    const bool is_public = is_renaming || event.type == "repository.created" ||
                           event.type == "repository.changed" || event.type == "repository.deleted";
    if (!is_public) {
      return MayForName(Action::kConfigure, item);
    }
    // The former name leads to the new one, but the reader may have a right only on the former.
    const bool sees_source =
        !event.source.empty() &&
        (May(Action::kRead, event.source) ||
         metadata_.access.LevelOnScope(reader_.caller, event.source) != access::Level::kNone);
    const bool sees_name =
        QUORATE_TRY(MayForName(Action::kRead, item)) ||
        May(Action::kRead, access::FolderOf(event.scope)) ||
        (metadata_.access.PresentName(event.scope) != event.scope &&
         metadata_.catalog.Resolve(event.scope) == event.partition &&
         metadata_.access.LevelOnScope(reader_.caller, event.scope) != access::Level::kNone);
    event.source = sees_source ? event.source : "";
    event.scope = sees_name ? event.scope : "";
    return sees_name || (is_renaming && sees_source);
  }

  const cluster::Metadata& metadata_;
  const txn::Snapshot& meta_;
  const RequestContext& reader_;
  std::string after_;
  std::string era_;
  std::optional<std::map<std::string, Naming>> last_namings_;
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
  FeedView view = QUORATE_TRY(FeedView::Of(metadata, meta, reader, page.next));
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
    // The scope is checked again, because a name that the reader may not see must not select the event.
    is_admitted = view.IsWithin(item, query.scope) ? view.Admit(item) : false;
    if (is_admitted && *is_admitted && view.IsWithin(item, query.scope)) {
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
