#include "gitlab/hooks/hook_runs.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "gitlab/hooks/custom_hooks.h"
#include "hooks/hook_files.h"
#include "hooks/scripts.h"
#include "query/common/repo.h"
#include "txn/blocking.h"

namespace quorate::gitlab {
namespace {

Result<std::vector<hooks::Scripts::Move>> MovesInChanges(git::ObjectFormat format,
                                                         std::string_view changes) {
  std::vector<hooks::Scripts::Move> moves;
  while (!changes.empty()) {
    const std::optional<git::ObjectId> before =
        git::ObjectId::FromHex(format, TakeLine(changes, ' '));
    const std::optional<git::ObjectId> after =
        git::ObjectId::FromHex(format, TakeLine(changes, ' '));
    QUORATE_TRY(
        before && after ? Ok() : Error(Code::kInternal, "the changes of the write cannot be read"));
    moves.push_back({.ref = std::string(TakeLine(changes)), .before = *before, .after = *after});
  }
  return moves;
}

Result<hooks::Scripts::Told> TellCustomHooks(hooks::Scripts& scripts,
                                             cluster::Repository& repository,
                                             const std::string& transaction,
                                             const WriteNotice& notice) {
  // The write is committed. Without a majority the hook still runs, if this replica has applied it.
  txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  if (snapshot.lsn() < notice.lsn) {
    snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  }
  const hooks::CustomHooks custom{.files = QUORATE_TRY(ReadHookFiles(snapshot, repository.id())),
                                  .variables = HookVariablesOf(notice)};
  std::vector<hooks::Scripts::Move> moves =
      QUORATE_TRY(MovesInChanges(repository.format(), notice.changes));
  return scripts.TellCustom({.repository = repository,
                             .snapshot = snapshot,
                             .moves = std::move(moves),
                             .user = "gitlab:" + Printable(notice.gl_id),
                             .transaction = transaction,
                             .options = notice.push_options,
                             .committed = notice.lsn,
                             .custom = &custom});
}

}  // namespace

std::vector<std::string> HookVariablesOf(const WriteNotice& notice) {
  const auto variable = [](std::string_view name, std::string_view value) {
    constexpr std::size_t kBytesMax = 4096;
    return fmt::format("{}={}", name, value.substr(0, std::min(value.find('\0'), kBytesMax)));
  };
  return {variable("GL_ID", notice.gl_id), variable("GL_USERNAME", notice.gl_username),
          variable("GL_PROTOCOL", notice.gl_protocol),
          variable("GL_REPOSITORY", notice.gl_repository),
          variable("GL_PROJECT_PATH", notice.gl_project_path)};
}

std::string RunPostReceive(const service::ServiceDeps& deps, const GitLabOptions& options,
                           cluster::Repository& repository, const std::string& transaction,
                           const WriteNotice& notice) {
  constexpr std::size_t kLastWords = 500;
  Result<hooks::Scripts::Told> told =
      options.custom_hooks ? TellCustomHooks(*deps.scripts, repository, transaction, notice)
                           : Error(Code::kUnavailable, "gitlab.custom_hooks is off on this node");
  std::string said =
      told ? std::move(told->said)
           : fmt::format("error: hook post-receive cannot run: {}\n", told.error().message());
  if (!told || told->failed) {
    deps.logger.Warn(
        "a custom post-receive hook has failed",
        {{"repository", repository.name()},
         {"output",
          Printable(said.substr(said.size() - std::min(said.size(), kLastWords)), kLastWords)}});
  }
  return said;
}

}  // namespace quorate::gitlab
