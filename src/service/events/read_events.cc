#include "service/events/read_events.h"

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
  FeedView(const cluster::Metadata& metadata, const RequestContext& reader, std::string_view era)
      : metadata_(metadata), reader_(reader), era_(era) {}

  // Returns false if the reader may not see the event. Removes names that it may not see.
  bool Admit(FeedItem& item) const {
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
      return May(Action::kShowSettings, event.scope);
    }
    return kind == "feed" || May(Action::kManageUsers, "");
  }

 private:
  bool May(Action action, std::string_view scope) const {
    return IsAuthorized(metadata_.access, reader_, action, scope);
  }

  bool IsOfPresentUser(const access::Event& event) const {
    const std::optional<access::User> user = metadata_.access.FindUser(event.user);
    return user && user->created_unix_micros <= event.time_unix_micros;
  }

  // A right on a reused name does not reveal the history of its former repository. Partitions of an
  // earlier era may have had other ids, so only a right on a prefix covers those.
  bool MayForName(Action action, const FeedItem& item, const std::string& name) const {
    const std::optional<PartitionId> holder = metadata_.catalog.Resolve(name);
    if (!holder || (*holder == item.event.partition && item.position.starts_with(era_))) {
      return May(action, name);
    }
    return May(action, access::FolderOf(name));
  }

  bool AdmitForRepository(FeedItem& item) const {
    access::Event& event = item.event;
    const bool is_renaming = event.type == "repository.renamed";
    const bool is_public = is_renaming || event.type == "repository.created" ||
                           event.type == "repository.changed" || event.type == "repository.deleted";
    if (!is_public) {
      return MayForName(Action::kConfigure, item, event.scope);
    }
    // The former name leads to the new one, but the reader may have a right only on the former.
    const bool sees_source =
        !event.source.empty() &&
        (May(Action::kRead, event.source) ||
         metadata_.access.LevelOnScope(reader_.caller, event.source) != access::Level::kNone);
    const bool sees_name =
        MayForName(Action::kRead, item, event.scope) ||
        (metadata_.access.PresentName(event.scope) != event.scope &&
         metadata_.catalog.Resolve(event.scope) == event.partition &&
         metadata_.access.LevelOnScope(reader_.caller, event.scope) != access::Level::kNone);
    event.source = sees_source ? event.source : "";
    event.scope = sees_name ? event.scope : "";
    return sees_name || (is_renaming && sees_source);
  }

  const cluster::Metadata& metadata_;
  const RequestContext& reader_;
  const std::string era_;
};

bool IsWithinScope(const access::Event& event, const std::string& scope) {
  return scope == access::kEverything || event.kind() == "feed" ||
         access::Covers(scope, event.scope) ||
         (event.type == "repository.renamed" && access::Covers(scope, event.source));
}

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
  const FeedView view(metadata, reader, cluster::EraOf(QUORATE_TRY(cluster::FindEndOfFeed(meta))));
  std::size_t examined = 0;
  std::size_t bytes = 0;
  const auto take = [&](std::string_view position, access::Event event) {
    page.has_more =
        page.items.size() == query.limit || ++examined > kExaminedMax || bytes > kPageBytesMax;
    if (page.has_more) {
      return false;
    }
    page.next = position;
    if (FeedItem item{page.next, std::move(event)};
        view.Admit(item) && IsWithinScope(item.event, query.scope)) {
      bytes += item.event.details.size();
      page.items.push_back(std::move(item));
    }
    return true;
  };
  QUORATE_TRY(cluster::ForEachEventAfter(meta, std::string(page.next), take));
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
