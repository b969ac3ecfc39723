#include "server/serve/first_administrator.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "access/names.h"
#include "access/tokens.h"
#include "server/config/secret_file.h"

namespace quorate::server {

Result<std::string> ReadAdminToken(const Config& config, env::FileSystem& files) {
  constexpr const char* kKey = "auth.admin_token_file";
  std::string token =
      QUORATE_TRY(ReadSecrets(files, kKey, config.admin_token_file, 1, Blanks::kUnicode)).front();
  if (!access::MayBeChosenToken(token)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{}: {} must have 32 to 256 random letters, digits and _-+/=, such as "
                             "the output of `openssl rand -hex 20`",
                             kKey, config.admin_token_file));
  }
  return token;
}

std::string NameGeneratedAdministrator(const Config& config) {
  const Result<std::string> name = access::ParseName(config.admin_user);
  return name && !config.admin_token_file.empty() ? *name : "";
}

void FirstAdministrator::Start() {
  if (metadata_.meta.status().leading) {
    static_cast<void>(Poll());  // The task repeats it.
  }
  tasks_.Add("create_administrator", {.period = std::chrono::seconds(1), .first = {}},
             [this] { return Poll(); });
  tasks_.Start();
}

Status FirstAdministrator::Check() const {
  return metadata_.access.has_users()
             ? Ok()
             : Status(Error(Code::kUnavailable,
                            "the first administrator has not been created yet; the log has the "
                            "reason"));
}

Status FirstAdministrator::Poll() {
  if (metadata_.access.has_users()) {
    tasks_.Cancel();
    return Ok();
  }
  Status created = Create();
  if (!created && std::exchange(failure_, created.error().message()) != created.error().message()) {
    logger_.Warn("first administrator not created yet", {{"reason", failure_}});
  }
  return created;
}

Status FirstAdministrator::Create() {
  const std::string token = QUORATE_TRY(ReadAdminToken(config_, files_));
  const bool is_new = QUORATE_TRY(
      metadata_.ChangeAccess("quorate").CreateFirstAdministrator(config_.admin_user, token));
  if (is_new) {
    logger_.Info("first administrator created", {{"user", config_.admin_user}});
  }
  return Ok();
}

}  // namespace quorate::server
