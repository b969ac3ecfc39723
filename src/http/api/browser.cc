#include "http/api/browser.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/percent.h"
#include "base/to_utf8.h"
#include "http/transport/uri.h"
#include "net/fiber.h"
#include "query/files/tree.h"
#include "query/history/mailmap.h"
#include "query/history/object_text.h"
#include "service/read/repository_reader.h"
#include "service/read/visible_commit.h"
#include "service/repository_settings.h"

namespace quorate::http {
namespace {

constexpr std::size_t kLineBytesMax = 1 << 10;
constexpr std::size_t kShownMessageBytesMax = 32 << 10;

// Cuts after the conversion, which needs whole letters.
std::string TextOf(std::string_view bytes, std::string_view encoding, std::size_t bytes_max) {
  constexpr std::size_t kConvertedBytesMax = 1 << 20;
  return ToUtf8(bytes.substr(0, kConvertedBytesMax), encoding).substr(0, bytes_max);
}

Json PersonJson(const std::optional<query::Person>& person, std::string_view encoding) {
  if (!person) {
    return nullptr;
  }
  // Browsers know no later date.
  constexpr std::int64_t kDateMax = 8'640'000'000'000;
  const bool has_date = person->date && *person->date >= 0 && *person->date <= kDateMax;
  return {{"name", TextOf(person->name, encoding, kLineBytesMax)},
          {"email", TextOf(person->email, encoding, kLineBytesMax)},
          {"time_unix", has_date ? Json(*person->date) : Json()},
          {"timezone", person->timezone.substr(0, kLineBytesMax)}};
}

Json WithRepositoryFacts(Json answer, const Request& request, const std::string& head) {
  Json::object_t members;
  members.reserve(answer.size() + 3);  // An object that grows copies its values.
  members.emplace_back("repository", request.name);
  members.emplace_back("head", NullIfEmpty(head));
  if (request.IsMirror()) {
    members.emplace_back("is_mirror", true);
  }
  for (auto& [key, value] : answer.get_ref<Json::object_t&>()) {
    members.emplace_back(key, std::move(value));
  }
  return members;
}

// Cancels a query whose answer does not begin in time. Belongs to the connection's strand.
class AnswerDeadline {
 public:
  AnswerDeadline(const asio::any_io_executor& executor, Exchange& exchange, std::stop_source& query)
      : timer_(executor, std::chrono::minutes(5)) {
    timer_.async_wait([weak = std::weak_ptr(passed_), &exchange, &query](const error_code&) {
      if (const auto passed = weak.lock(); passed != nullptr && !exchange.response().started()) {
        *passed = query.request_stop();
      }
    });
  }

  Error Explain(const Error& error) const {
    return *passed_ ? Error(Code::kDeadlineExceeded, "the query has taken five minutes") : error;
  }

 private:
  const std::shared_ptr<bool> passed_ = std::make_shared<bool>(false);
  asio::steady_timer timer_;
};

}  // namespace

std::string Cursor::ToText() const {
  return fmt::format("{}.{}{}", commit.ToHex(), offset, base ? "." + base->ToHex() : "");
}

Awaitable<Status> Browser::Run(Request& request, Exchange& exchange, Handler handler,
                               bool allows_import) {
  service::Admission& admission = request.services.admission;
  std::stop_source gone;
  std::unique_ptr<net::GoneWatch> watch = exchange.WatchGone([&gone] { gone.request_stop(); });
  Result<service::Admission::Grant> grant =
      co_await admission.Admit(service::WorkClass::kQuery, exchange.client(), gone.get_token());
  if (!grant) {
    watch.reset();
    co_return grant.error();
  }
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  const AnswerDeadline deadline(executor, exchange, gone);
  std::optional<service::Worker> worker;  // Its charges last until the client has the answer.
  Result<Served> answer = Served();
  std::function<void(net::Fiber&)> work = [&](net::Fiber& fiber) {
    worker.emplace(request.services, fiber, exchange.client(), gone.get_token());
    worker->HoldPlace(*std::move(grant));
    const auto serve = [&]() -> Status {
      answer = QUORATE_TRY(Serve(request, exchange, *worker, handler, allows_import));
      return Ok();
    };
    const Status served =
        worker->RunRestartable(serve, [&] { return !exchange.response().started(); });
    if (!served) {
      answer = served.error();
    }
  };
  service::CallerPool pool = admission.Threads(service::ThreadsFor::kReads, exchange.client());
  co_await net::RunFiber(pool, std::move(work));
  watch.reset();
  if (answer && !answer->json.empty()) {
    exchange.response().AddHeader("X-Content-Type-Options", "nosniff");
    co_await SendJsonText(exchange, 200, std::move(answer->json));
  } else if (answer) {
    static_cast<void>(
        co_await exchange.response().Finish());  // A client that left needs no answer.
  } else {
    co_return deadline.Explain(answer.error());
  }
  co_return Ok();
}

Result<Browser::Served> Browser::Serve(const Request& request, Exchange& exchange,
                                       service::Worker& worker, Handler handler,
                                       bool allows_import) {
  const txn::Snapshot snapshot = QUORATE_TRY(worker.SnapshotOf(*request.repository));
  const std::unique_ptr<service::RepositoryReader> reader = QUORATE_TRY(
      service::RepositoryReader::Open(worker, request.context, request.repository,
                                      {.snapshot = &snapshot, .allows_import = allows_import}));
  const bool restricts_ids =
      QUORATE_TRY(service::ReadSettings(snapshot, request.repository->id()))->checks_wants;
  const service::MayName may_name = service::MayNameOf(
      request.Allows(service::Action::kSeeHiddenRefs, request.name), restricts_ids);
  Browser browser(request, exchange, worker, snapshot, reader->repo(), may_name);
  QUORATE_TRY(query::UntilEnough(handler(browser)));
  const std::string head = QUORATE_TRY(reader->repo().host().HeadTarget());
  std::string text;
  if (browser.json_) {
    text = JsonText(WithRepositoryFacts(*std::move(browser.json_), request, head));
    text.insert(text.rfind('}'), browser.members_);
  }
  return Served{std::move(text), std::move(browser.answer_charge_)};
}

Result<std::string> Browser::Parameter(std::string_view key, std::string_view fallback) const {
  // A malformed value must not count as a missing one.
  const std::optional<std::string> all = PercentDecode(request_.query);
  if (!all || all->contains('\0')) {
    return Error(Code::kInvalidArgument, "the query has a malformed escape or a NUL");
  }
  std::string value = FindQueryValue(request_.query, key).value_or("");
  return value.empty() ? std::string(fallback) : value;
}

Result<bool> Browser::Flag(std::string_view key, bool fallback) const {
  return request_.QueryFlag(key, fallback);
}

Result<std::string> Browser::Path(const NamesSomething& exists) const {
  const auto clean = [](std::string_view text) {
    return query::CleanPath(text.substr(text.starts_with('/') ? 1 : 0));
  };
  const std::string given = QUORATE_TRY(Parameter("path"));
  const std::optional<std::string> path = clean(given);
  if (!path) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the path '{}' leaves the repository", Printable(given)));
  }
  const std::string spaced =
      clean(FindFormValue(request_.query, "path").value_or("")).value_or(*path);
  return spaced != *path && !QUORATE_TRY(exists(*path)) && QUORATE_TRY(exists(spaced)) ? spaced
                                                                                       : *path;
}

Result<Cursor> Browser::Start() {
  const std::string cursor = QUORATE_TRY(Parameter("cursor"));
  for (const char* const key : {"rev", "base"}) {  // Their defaults would choose another commit.
    if (cursor.empty() && FindQueryValue(request_.query, key) == "") {
      return Error(Code::kInvalidArgument, fmt::format("the parameter '{}' is empty", key));
    }
  }
  std::string revision = QUORATE_TRY(Parameter("rev", "HEAD"));
  std::string base = QUORATE_TRY(Parameter("base"));
  std::optional<std::uint64_t> offset = 0;
  if (std::string_view rest = cursor; !rest.empty()) {
    revision = TakeLine(rest, '.');
    offset = ParseNumber(TakeLine(rest, '.'));
    base = rest;
    if (!offset || *offset > std::numeric_limits<std::uint32_t>::max() ||
        !git::ObjectId::FromHex(repo_.format(), revision)) {
      return Error(Code::kInvalidArgument, "the cursor is not the member \"next\" of an answer");
    }
  }
  Cursor start{.commit = QUORATE_TRY(FindCommit(revision, cursor.empty() ? "rev" : "")),
               .offset = *offset};
  if (!base.empty()) {
    start.base = QUORATE_TRY(FindCommit(base, cursor.empty() ? "base" : ""));
  }
  return start;
}

Result<git::ObjectId> Browser::FindCommit(std::string_view revision, std::string_view key) {
  if (const auto commit = QUORATE_TRY(service::FindVisibleCommit(repo_, revision, may_name_))) {
    return *commit;
  }
  if (!key.empty() && revision.contains('+')) {  // A search may have spaces.
    const std::string spaced = FindFormValue(request_.query, key).value_or("");
    if (const auto commit = QUORATE_TRY(service::FindVisibleCommit(repo_, spaced, may_name_))) {
      return *commit;
    }
  }
  return Error(Code::kNotFound,
               fmt::format("'{}' names no commit of {}", Printable(revision), request_.name));
}

void SetName(Json& object, const std::string& key, std::string_view bytes) {
  object[key] = bytes;
  object[key + "_escaped"] = PercentEncode(bytes, "/");
}

Result<Json> CommitJson(query::Repo& repo, const git::ObjectId& id) {
  constexpr std::size_t kParentsMax = 256;
  const std::shared_ptr<const query::Mailmap> mailmap = QUORATE_TRY(query::Mailmap::Of(repo));
  query::CommitText commit = QUORATE_TRY(query::ReadCommit(repo, id, mailmap.get()));
  commit.parents.resize(std::min(commit.parents.size(), kParentsMax));
  std::vector<std::string> parents(commit.parents.size());
  std::ranges::transform(commit.parents, parents.begin(), &git::ObjectId::ToHex);
  const std::string message = TextOf(commit.message, commit.encoding, kShownMessageBytesMax + 1);
  return Json{{"id", id.ToHex()},
              {"tree", commit.tree.ToHex()},
              {"parents", parents},
              {"author", PersonJson(commit.author, commit.encoding)},
              {"committer", PersonJson(commit.committer, commit.encoding)},
              {"subject", query::SubjectOf(message).substr(0, kLineBytesMax)},
              {"message", message.substr(0, kShownMessageBytesMax)},
              {"message_cut", message.size() > kShownMessageBytesMax}};
}

Result<Json> TagJson(query::Repo& repo, const git::ObjectId& id) {
  const std::shared_ptr<const query::Mailmap> mailmap = QUORATE_TRY(query::Mailmap::Of(repo));
  const query::TagText tag = QUORATE_TRY(query::ReadTag(repo, id, mailmap.get()));
  const query::Signed parts =
      query::SplitSignedTag(tag.message.substr(0, 2 * kShownMessageBytesMax));
  const std::string message = TextOf(parts.text, "", kShownMessageBytesMax + 1);
  return Json{{"tagger", PersonJson(tag.tagger, "")},
              {"message", message.substr(0, kShownMessageBytesMax)},
              {"message_cut", message.size() > kShownMessageBytesMax}};
}

}  // namespace quorate::http
