// What the handlers share: checks of arguments, and the forms of answers.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gitlab/internal/rpc.h"
#include "query/common/repo.h"
#include "query/files/changes.h"
#include "query/files/tree.h"
#include "query/history/object_text.h"
#include "query/history/ref_list.h"

namespace quorate::gitlab {

using git::ObjectId;
using git::ObjectType;
using Needs = Rpc::Needs;

struct RevisionForms {
  bool empty = false;
  bool path = false;    // REVISION:PATH
  bool pseudo = false;  // --all, --not and the like.
};
// Each fails with INVALID_ARGUMENT.
Status CheckRevision(std::string_view revision, RevisionForms allowed = {});
Status CheckRevisions(const google::protobuf::RepeatedPtrField<std::string>& revisions,
                      RevisionForms allowed);
Status CheckSet(std::string_view value, std::string_view field);
Result<ObjectId> ParseId(git::ObjectFormat format, std::string_view hex);

Status CheckSearch(std::string_view query, std::string_view revision);
Status CheckSides(std::string_view left, std::string_view right);

// Nothing also if the revision is unknown, or the path is not clean.
Result<std::optional<query::Entry>> EntryAt(query::Repo& repo, std::string_view revision,
                                            std::string_view path);
// Folders come first, then files, then submodules.
inline int RankByType(const query::Entry& entry) {
  return entry.is_folder() ? 0 : entry.is_blob() ? 1 : 2;
}

// GitLab takes less similar files for renames than Git does.
inline constexpr int kGitLabRenameScore = 30;
// FAILED_PRECONDITION: a side is unknown.
Result<query::ChangeList> ChangesBetween(query::Repo& repo, std::string_view left,
                                         std::string_view right,
                                         const query::ChangeOptions& options);
template <class Message>
void SetSides(const query::Change& change, Message& out) {
  out.set_from_path(change.before.path);
  out.set_to_path(change.after.path);
  out.set_from_id(change.before.id.ToHex());
  out.set_to_id(change.after.id.ToHex());
  out.set_old_mode(static_cast<std::int32_t>(change.before.mode));
  out.set_new_mode(static_cast<std::int32_t>(change.after.mode));
}

// `keys` are in the order of the request's enumeration.
Result<query::RefOrder> OrderOf(std::span<const query::RefOrder::Key> keys, int key,
                                gitaly::SortDirection direction);
// Negative: no limit.
template <class Message>
int LimitOf(const Message& request) {
  return request.has_pagination_params() ? request.pagination_params().limit() : -1;
}
// Returns whether more references follow.
Result<bool> ListPage(query::Repo& repo, const query::RefQuery& query, int limit,
                      const query::Visit<query::Ref>& visit);

std::vector<std::string> ListOf(const google::protobuf::RepeatedPtrField<std::string>& texts);
// For a field of the type string. One byte that is not UTF-8 would make the whole message unreadable.
std::string AsUtf8(std::string_view bytes);

// Base64 of a JSON object of texts, in the very spelling of Gitaly.
std::string EncodePageToken(const std::map<std::string, std::string>& members);
// Nothing: it is no such token.
std::optional<std::map<std::string, std::string>> DecodePageToken(std::string_view token);

void SetPerson(const query::Person& person, gitaly::CommitAuthor& out);
gitaly::SignatureType SignatureTypeOf(query::SignatureKind kind);
// Longer messages of commits and tags are cut.
inline constexpr std::size_t kMessageTextBytesMax = 10 << 10;

// Fills commits as Gitaly does, with the names of the mailmap.
class CommitFiller {
 public:
  explicit CommitFiller(query::Repo& repo, bool with_trailers = false)
      : repo_(repo), with_trailers_(with_trailers) {}

  Status Fill(const ObjectId& id, gitaly::GitCommit& out);
  Result<const query::Mailmap*> mailmap();

 private:
  query::Repo& repo_;
  const bool with_trailers_;
  std::shared_ptr<const query::Mailmap> mailmap_;
};
void SetCommit(const query::CommitText& commit, gitaly::GitCommit& out);

// Gathers items in a response, and sends it when it is large.
template <class Response>
class Batch {
 public:
  explicit Batch(Context& context) : context_(context) {}

  Response* operator->() { return &response_; }
  // After each item.
  Status Added(std::size_t bytes) {
    constexpr std::size_t kBytesMax = 256 << 10;
    bytes_ += bytes + 8;
    return bytes_ >= kBytesMax ? Flush() : Ok();
  }
  Status Added(const google::protobuf::MessageLite& item) { return Added(item.ByteSizeLong()); }
  // Sends nothing if the response is empty.
  Status Flush() {
    Status sent = response_.ByteSizeLong() > 0 ? context_.Send(response_) : Ok();
    response_.Clear();
    bytes_ = 0;
    return sent;
  }

 private:
  Context& context_;
  Response response_;
  std::size_t bytes_ = 0;
};

// Calls `send` for each piece that fits into a message.
Status InPieces(std::string_view bytes, const query::Sink& send);

// Returns the field `data` of `request` and of the messages that follow it, and no bytes at their end.
template <class Message>
auto DataSource(Context& context, Message& request) {
  return [&context, &request, is_used = false]() mutable -> Result<std::string_view> {
    while (std::exchange(is_used, true) || request.data().empty()) {
      if (!QUORATE_TRY(context.Receive(request))) {
        return std::string_view();
      }
      is_used = false;
    }
    return std::string_view(request.data());
  };
}

// Sends bytes as `field`. The first message also has the other fields of `response`.
template <class Response>
query::Sink DataSink(Context& context, Response& response,
                     std::string* (Response::*field)() = &Response::mutable_data) {
  return [&context, &response, field](std::string_view bytes) {
    return InPieces(bytes, [&](std::string_view piece) {
      *(response.*field)() = piece;
      Status sent = context.Send(response);
      response.Clear();
      return sent;
    });
  };
}

// Sends `head`, and then `text` in messages that have only that `field`.
template <class Response>
Status SendWithText(Context& context, const Response& head, std::string* (Response::*field)(),
                    std::string_view text) {
  QUORATE_TRY(context.Send(head));
  Response response;
  return DataSink(context, response, field)(text);
}

}  // namespace quorate::gitlab
