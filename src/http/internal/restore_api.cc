#include "http/internal/restore_api.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "archive/restore.h"
#include "hooks/webhook_state.h"
#include "http/internal/job.h"
#include "http/internal/json_answers.h"
#include "http/internal/json_request.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

struct Wanted {
  std::string from;
  archive::Until until;
};

Result<Wanted> Parse(const std::string& body) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(body, {"from", "until_unix_micros", "lsn"}));
  Wanted wanted{.from = QUORATE_TRY(json.RequiredText("from")), .until = {}};
  wanted.until.unix_micros =
      QUORATE_TRY(json.Number("until_unix_micros")).value_or(wanted.until.unix_micros);
  if (const auto lsn = QUORATE_TRY(json.Number("lsn"))) {
    wanted.until.lsn = Lsn{static_cast<std::uint64_t>(*lsn)};
  }
  return wanted;
}

Result<archive::ArchivedRepository> Find(const archive::ArchiveFiles& files, const Wanted& wanted) {
  for (archive::ArchivedRepository& archived :
       QUORATE_TRY(archive::ListRepositories(files, wanted.until))) {
    if (archived.name == wanted.from) {
      return std::move(archived);
    }
  }
  return Error(Code::kNotFound,
               "the archive has no repository " + wanted.from +
                   " at that time; name a time after it was created, and before it was deleted");
}

}  // namespace

Awaitable<void> RestoreFromArchive(const Services& services, Exchange& exchange, std::string name) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  std::optional<archive::ArchiveFiles> files;
  std::optional<Wanted> wanted;
  auto find = [&]() -> Result<archive::ArchivedRepository> {
    if (services.options.archive.target.empty()) {
      return Error(Code::kNotFound, "this server writes no archive: [backup] target is not set");
    }
    files = QUORATE_TRY(archive::ArchiveFiles::Open(services.options.archive, services.deps.files));
    wanted = QUORATE_TRY(Parse(*body));
    archive::ArchivedRepository found = QUORATE_TRY(Find(*files, *wanted));
    QUORATE_TRY(archive::CheckUntil(*files, found, wanted->until));
    return found;
  };
  const Result<archive::ArchivedRepository> archived =
      co_await net::OnPool(services.deps.git, std::move(find));
  if (!archived) {
    co_await SendJsonError(exchange, archived.error());
    co_return;
  }
  auto create = [&](Callback<Result<RepositoryHandle>> done) {
    services.deps.node.CreateRepository({.name = std::move(name),
                                         .format = archived->format,
                                         .default_branch = archived->default_branch},
                                        std::move(done));
  };
  const Result<RepositoryHandle> repository =
      co_await net::AwaitCallback<Result<RepositoryHandle>>(std::move(create));
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return;
  }
  JobWork work = [&](const JobHandle& job) -> Result<Json> {
    const auto skip = [&](Lsn upto) {
      return hooks::SkipChanges(services.deps.node.access(), **repository, upto);
    };
    const archive::Restored restored = archive::RestoreRepository(*files, *archived, wanted->until,
                                                                  **repository, skip, job.on_step);
    if (!restored.end && restored.end.error().code() == Code::kUnavailable) {
      return restored.end.error();  // It is tried again.
    }
    Json json = {{"changes", restored.changes},
                 {"lsn", restored.last.value},
                 {"unix_micros", restored.unix_micros}};
    if (!restored.end) {
      json["incomplete"] = restored.end.error().message();
    }
    return json;
  };
  co_await RunJob(services, exchange, **repository, std::move(work));
}

}  // namespace quorate::http
