// Browser: what the routes that read the contents of a repository work with.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "http/common/json_answers.h"
#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "query/common/growing_charge.h"
#include "query/common/repo.h"
#include "service/read/visible_commit.h"
#include "service/read/worker.h"

namespace quorate::http {

// Where a page of a list begins. It pins the commits, so that a push between two pages changes nothing.
struct Cursor {
  git::ObjectId commit{};
  std::uint64_t offset = 0;
  std::optional<git::ObjectId> base{};  // Of a diff.

  std::string ToText() const;
};

// Belongs to a fiber, and reads one snapshot.
class Browser {
 public:
  using Handler = Status (*)(Browser& browser);

  // Answers the request, or returns the error of `handler`. REQUIRES: the route runs at a replica.
  // An unfinished import refuses the request, unless `allows_import` is set.
  static Awaitable<Status> Run(Request& request, Exchange& exchange, Handler handler,
                               bool allows_import = false);

  const Request& request() const { return request_; }
  query::Repo& repo() { return repo_; }
  Exchange& exchange() { return exchange_; }
  service::Worker& worker() { return worker_; }
  const txn::Snapshot& snapshot() const { return snapshot_; }
  service::MayName may_name() const { return may_name_; }

  // A parameter of the query; `fallback` if it is missing or empty.
  Result<std::string> Parameter(std::string_view key, std::string_view fallback = "") const;
  // A parameter that is "true" or "false".
  Result<bool> Flag(std::string_view key, bool fallback = false) const;
  // The parameter `path` in its clean form. The top is "". A "+" is a space if only that spelling names something.
  using NamesSomething = std::function<Result<bool>(const std::string& path)>;
  Result<std::string> Path(const NamesSomething& exists) const;
  // The parameter `cursor`, or else the beginning of the list for `rev` and `base`.
  Result<Cursor> Start();

  // Charges the memory budget for a further part of the JSON.
  Status ChargeAnswer(std::uint64_t bytes) { return answer_charge_.Add(repo_, bytes); }

  // A handler either answers with JSON, or writes to the exchange (download/download.h).
  void Answer(Json json) { json_ = std::move(json); }
  // `members` are further members as text, each after a comma. A long list costs far less so.
  void Answer(Json json, std::string members) {
    json_ = std::move(json);
    members_ = std::move(members);
  }

 private:
  Browser(const Request& request, Exchange& exchange, service::Worker& worker,
          const txn::Snapshot& snapshot, query::Repo& repo, service::MayName may_name)
      : request_(request),
        exchange_(exchange),
        worker_(worker),
        snapshot_(snapshot),
        repo_(repo),
        may_name_(may_name) {}

  struct Served {
    std::string json;  // Empty after a download.
    query::GrowingCharge memory;
  };
  static Result<Served> Serve(const Request& request, Exchange& exchange, service::Worker& worker,
                              Handler handler, bool allows_import);
  // `key` is the parameter that has the revision, or empty.
  Result<git::ObjectId> FindCommit(std::string_view revision, std::string_view key);

  const Request& request_;
  Exchange& exchange_;
  service::Worker& worker_;
  const txn::Snapshot& snapshot_;
  query::Repo& repo_;
  const service::MayName may_name_;
  query::GrowingCharge answer_charge_;
  std::optional<Json> json_;
  std::string members_;
};

// Adds the member `key`, and `key_escaped` with the same bytes for a query. JSON cannot hold bytes that are not UTF-8.
void SetName(Json& object, const std::string& key, std::string_view bytes);

// The id, tree, parents, author, committer, subject and message, converted to UTF-8 and with the names of the mailmap.
Result<Json> CommitJson(query::Repo& repo, const git::ObjectId& id);
// The same for the tagger and the message of an annotated tag, without its signature.
Result<Json> TagJson(query::Repo& repo, const git::ObjectId& id);

}  // namespace quorate::http
