#include "service/push/import_push.h"

#include <fmt/format.h>

#include <cstddef>
#include <memory>
#include <string_view>

#include "base/bytes.h"
#include "base/codes.h"
#include "git/config/import_marks.h"
#include "service/authorize.h"

namespace quorate::service {
namespace {

Result<git::FsckChange> ParseAdmittedFlaw(std::string_view text) {
  const std::size_t equals = text.find('=');
  git::FsckChange change{
      .id = Printable(text.substr(0, equals)),
      .level = equals == std::string_view::npos ? "" : Printable(text.substr(equals + 1))};
  QUORATE_TRY(git::FsckLevels().Apply(change));
  return change;
}

}  // namespace

Status AdmitImport(const access::AccessTable& table, const RequestContext& context,
                   std::string_view repository, git::PushRequest& request) {
  if (git::IsUncheckedImport(request.push_options)) {
    return Error(Code::kInvalidArgument, fmt::format("only the server sets the push option {}",
                                                     git::kImportUncheckedOption));
  }
  if (context.is_gitlab || !git::IsImport(request.push_options)) {
    return Ok();
  }
  for (const std::string_view option : request.push_options) {
    if (option.starts_with(git::kImportFsckOption)) {
      QUORATE_TRY(Authorize(table, context, Action::kConfigure, repository));
      request.admitted_flaws.push_back(
          QUORATE_TRY(ParseAdmittedFlaw(option.substr(git::kImportFsckOption.size()))));
    }
  }
  request.is_import = true;
  request.skips_rules = Authorize(table, context, Action::kSkipRules).has_value();
  // The import copies the source's hideRefs first. This caller could remove them anyway.
  request.writes_hidden_refs =
      request.skips_rules || Authorize(table, context, Action::kConfigure, repository);
  if (request.skips_rules) {
    request.push_options.emplace_back(git::kImportUncheckedOption);
  }
  return Ok();
}

git::FsckRules FsckRulesFor(const git::RepositorySettings& settings,
                            const git::PushRequest& request) {
  git::FsckRules rules = git::FsckRulesOf(settings);
  rules.changes.insert(rules.changes.end(), request.admitted_flaws.begin(),
                       request.admitted_flaws.end());
  return rules;
}

git::SharedSettings SettingsFor(git::SharedSettings settings, const git::PushRequest& request) {
  if (!request.writes_hidden_refs && !request.skips_rules) {
    return settings;
  }
  auto open = std::make_shared<git::RepositorySettings>(*settings);
  open->hidden_from_pushes = {};
  if (!request.skips_rules) {
    return open;
  }
  open->deny_non_fast_forwards = false;
  open->deny_deletes = false;
  open->deny_delete_current = git::RepositorySettings::DenyAction::kIgnore;
  open->protections.clear();
  open->push_rules = {};
  return open;
}

bool IsTransientImportError(const Error& failure) {
  const Code code = failure.code();
  return WasNotServed(code) || code == Code::kConflict || code == Code::kDeadlineExceeded;
}

}  // namespace quorate::service
