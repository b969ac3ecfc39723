#include "service/advice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "access/own_rights.h"
#include "base/shell_word.h"

namespace quorate::service {
namespace {

std::string LevelOption(access::Level level) {
  return level == access::Level::kAdmin ? "" : fmt::format(" --level {}", access::LevelName(level));
}

std::string ScopeOption(std::string_view scope) {
  return scope == access::kEverything ? "" : " --scope " + ShellWord(scope);
}

std::string DescribeTokenLimits(const access::Caller& caller) {
  if (caller.level_max == access::Level::kAdmin) {
    return caller.scope;
  }
  if (!caller.refs.empty()) {
    return fmt::format("writing {} in {}", fmt::join(caller.refs, ", "), caller.scope);
  }
  return fmt::format("the level {}{}", access::LevelName(caller.level_max),
                     caller.scope == access::kEverything ? "" : " on " + caller.scope);
}

}  // namespace

std::string AdviseOnLimits(const access::Caller& caller, access::Level needed,
                           std::string_view scope) {
  return fmt::format(
      "token {0} is limited to {1}, although user {2} may do this. Use another token. An "
      "administrator, or a token of {2} without limits, can run `quorate token create NAME --user "
      "{2}{3}{4}`",
      caller.ToString(), DescribeTokenLimits(caller), caller.user, LevelOption(needed),
      ScopeOption(scope));
}

std::string AdviseGrant(const access::Caller& caller, access::Level needed,
                        std::string_view scope) {
  std::string advice = fmt::format("An administrator can run `quorate grant set {} {} {}`",
                                   caller.user, access::LevelName(needed), ShellWord(scope));
  if (caller.level_max < needed || !access::Covers(caller.scope, scope)) {
    advice += fmt::format(". You also need another token: {} is limited to {}", caller.ToString(),
                          DescribeTokenLimits(caller));
  }
  return advice;
}

std::string AdviseWhereToCreate(const access::AccessTable& table, const access::Caller& caller) {
  constexpr std::size_t kPlacesMax = 5;
  std::vector<std::string> places = access::PlacesToCreate(table, caller);
  const bool is_limited =
      access::HasLimits(caller) && places != access::PlacesToCreate(table, {.user = caller.user});
  const std::string subject = is_limited ? "Token " + caller.ToString() : "User " + caller.user;
  if (places.empty()) {
    return fmt::format("{} may create no repositories: {}", subject,
                       is_limited ? "it is limited to " + DescribeTokenLimits(caller)
                                  : "ask an administrator for write on a prefix");
  }
  if (places.size() > kPlacesMax) {
    places.resize(kPlacesMax);
    places.emplace_back("and others that `quorate whoami` lists");
  }
  return fmt::format("{} may create repositories in {}", subject, fmt::join(places, ", "));
}

std::string AdviseCreation(std::string_view name) {
  return fmt::format("On this server a push creates none: run `quorate repo create {}`",
                     ShellWord(name));
}

std::string AdviseRenewal(const access::AccessTable& table, const access::Caller& caller,
                          bool has_provider) {
  const access::User user = table.FindUser(caller.user).value_or(access::User());
  std::string create = fmt::format("token create NAME --expires 90d{}{}",
                                   LevelOption(caller.level_max), ScopeOption(caller.scope));
  for (const std::string& pattern : caller.refs) {
    create += " --refs " + ShellWord(pattern);
  }
  std::string ways;
  if (has_provider && !user.issuer.empty()) {
    ways += "  sign in to the web UI through your provider, and open \"Tokens and keys\", or\n";
  }
  if (std::ranges::count(table.KeysOf(caller.user), 0, &access::SshKey::expires_unix) > 0) {
    // The server splits the command a second time.
    const bool has_quotes = create.contains('\'');
    ways += fmt::format("  run `ssh git@HOST {}`, or\n", has_quotes ? ShellWord(create) : create);
  }
  if (user.administrator) {
    ways += fmt::format(
        "  run `quorate {} --user {} --server unix:DATA/admin.sock` on a node, without "
        "QUORATE_TOKEN, or\n",
        create, caller.user);
  }
  return ways +
         fmt::format("  ask an administrator to run `quorate {} --user {}`\n", create, caller.user);
}

}  // namespace quorate::service
