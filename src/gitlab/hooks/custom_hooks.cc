#include "gitlab/hooks/custom_hooks.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/config/repository_config.h"
#include "git/pack/zlib.h"
#include "gitlab/errors.h"
#include "gitlab/hooks/hook_tar.h"
#include "service/commands/transact.h"

namespace quorate::gitlab {
namespace {

// Every push and fetch reads the whole configuration, so the hooks get only one variable.
constexpr std::size_t kPackedHooksBytesMax = 750 << 10;
// The names and headers of a stored tar may take more space than those that the client sent.
constexpr std::size_t kStoredTarBytesMax = 2 * kCustomHooksBytesMax;

Error BadCustomHooks(std::string_view why) {
  return Invalid(fmt::format("custom hooks: {}", why));
}

// The size of the tar, and then its zlib stream in Base64. No values: no hooks.
Result<std::vector<std::string>> ValuesForHooks(const GitLabOptions& options,
                                                std::string_view tar) {
  if (tar.size() > kCustomHooksBytesMax) {
    return BadCustomHooks(
        fmt::format("the tar may have at most {} MiB", kCustomHooksBytesMax >> 20));
  }
  const Result<hooks::HookFiles> files = ParseHookTar(tar, kCustomHooksBytesMax);
  if (!files) {
    return BadCustomHooks(files.error().message());
  }
  if (std::ranges::all_of(*files, [](const auto& entry) {
        return entry.second.kind == hooks::HookFile::Kind::kFolder;
      })) {
    return std::vector<std::string>();
  }
  if (!options.custom_hooks) {
    return Refusal(StatusCode::kFailedPrecondition,
                   "custom hooks are off; set gitlab.custom_hooks = true on all nodes of Quorate "
                   "to allow them");
  }
  const std::string stored = QUORATE_TRY(RenderHookTar(*files));
  const std::string packed = git::Deflate(stored);
  if (packed.size() > kPackedHooksBytesMax) {
    return BadCustomHooks(fmt::format(
        "they have {} KiB when compressed, and may have {}; install large programs on the nodes",
        (packed.size() + 1023) >> 10, kPackedHooksBytesMax >> 10));
  }
  const std::string text = Base64Encode(packed);
  std::vector<std::string> values = {std::to_string(stored.size())};
  for (std::size_t begin = 0; begin < text.size(); begin += git::kConfigValueBytesMax) {
    values.push_back(text.substr(begin, git::kConfigValueBytesMax));
  }
  return values;
}

Error UnreadableHooks() {
  return Error(Code::kInternal, fmt::format("the custom hooks in {} cannot be read; set them again",
                                            kCustomHooksVariable));
}

}  // namespace

Result<std::string> ReadCustomHooks(const txn::Snapshot& snapshot, RepositoryId repository) {
  const std::vector<std::string> values =
      QUORATE_TRY(snapshot.FindConfig(repository, kCustomHooksVariable));
  if (values.empty()) {
    QUORATE_TRY(QUORATE_TRY(snapshot.FindRepository(repository))
                    ? Ok()
                    : Error(Code::kNotFound, "the repository was deleted"));
    return std::string();
  }
  std::size_t size = 0;
  std::from_chars(values.front().data(), values.front().data() + values.front().size(), size);
  std::string text;
  for (const std::string& value : std::span(values).subspan(1)) {
    text += value;
  }
  const std::optional<std::string> packed = Base64Decode(text);
  if (!packed || size == 0 || size > kStoredTarBytesMax) {
    return UnreadableHooks();
  }
  Result<git::Inflated> tar = git::InflateExactly(*packed, size);
  return tar ? Result<std::string>(std::move(tar->bytes)) : UnreadableHooks();
}

Result<hooks::HookFiles> ReadHookFiles(const txn::Snapshot& snapshot, RepositoryId repository) {
  const std::string tar = QUORATE_TRY(ReadCustomHooks(snapshot, repository));
  Result<hooks::HookFiles> files = ParseHookTar(tar, kCustomHooksBytesMax);
  return files ? std::move(files) : UnreadableHooks();
}

Status CheckCustomHooks(const GitLabOptions& options, std::string_view tar) {
  QUORATE_TRY(ValuesForHooks(options, tar));
  return Ok();
}

Status WriteCustomHooks(const service::Services& services, const GitLabOptions& options,
                        const service::RequestContext& context, cluster::Repository& repository,
                        std::string_view tar) {
  const std::vector<std::string> values = QUORATE_TRY(ValuesForHooks(options, tar));
  const auto stage = [&](txn::Transaction& transaction) {
    return transaction.StageConfig(repository.id(), kCustomHooksVariable, std::nullopt, values);
  };
  const Result<txn::CommitOutcome> outcome =
      service::Transact(services, context, service::Action::kConfigure, repository, stage);
  if (service::MayHaveChanged(outcome)) {
    services.deps.logger.Info("custom hooks changed",
                              {{"repository", repository.name()},
                               {"change", values.empty() ? "removed" : "set"},
                               {"outcome", outcome ? "committed" : "unknown"}});
  }
  return txn::StatusOf(outcome);
}

}  // namespace quorate::gitlab
