#include "cli/access/access_commands.h"

#include <fmt/format.h>

#include <chrono>
#include <fstream>
#include <iterator>
#include <string_view>

#include "access/ssh_keys.h"
#include "base/secret_text.h"
#include "base/shell_word.h"
#include "base/time_span.h"
#include "cli/common/answers.h"
#include "cli/common/secret_input.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

std::string UserPath(const std::string& user) {
  return "/api/v1/users/" + PercentEncode(user);
}
std::string GroupPath(const std::string& group) {
  return "/api/v1/groups/" + PercentEncode(group);
}

// When that time has passed, in seconds since 1970. "" is 0.
Result<std::int64_t> ExpiryOf(const std::string& text) {
  if (text.empty()) {
    return 0;
  }
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return (now + QUORATE_TRY(ParseShortTimeSpan(text))) / std::chrono::seconds(1);
}

// Nodes that were away still accept what was taken back.
void WarnOfOthers(const Json& answer) {
  for (const Json& node : answer.value("nodes_not_told", Json::array())) {
    Print(
        "Node {} does not answer. If it runs, it learns of this within five minutes, or refuses "
        "all tokens. With cluster.stale_reads it accepts them for reads until that time has "
        "passed, unless you stop it.\n",
        node.dump());
  }
}

void PrintToken(const std::string& token) {
  Print(
      "token: {}\nIt is not shown again. Git asks for a password: give it the token, with any user "
      "name.\n",
      token);
}

// `wanted` is the expiry that was asked for; 0: none.
void PrintEarlierExpiry(const Json& token, std::int64_t wanted) {
  if (const Json granted = token.value("expires_unix", Json());
      granted.is_number_integer() && granted > 0 && granted != wanted) {
    Print("It expires at {} UTC, because a token cannot outlive the one that created it.\n",
          TimeText(granted.get<std::int64_t>()));
  }
}

// For the end of a row of a user, a token or a key.
std::string_view SuspensionNote(const Json& item) {
  return item.value("suspended", false) ? " (suspended)" : "";
}

// For the end of a line about a token.
std::string RefLimitsNote(const Json& token) {
  return token.value("refs", Json()).is_array() ? " (writes only " + List(token, "refs") + ")" : "";
}

// Empty if the key never expires.
std::string KeyExpiryText(const Json& key) {
  const Json time = key.value("expires_unix", Json());
  return time.is_number_integer() ? TimeText(time.get<std::int64_t>()) + " UTC" : "";
}

void ExplainFirstUser(const std::string& name) {
  Print(
      "\nFrom now on every clone, push and command needs a token; until now, all access was "
      "anonymous.\nTo allow anonymous reads:\n  quorate grant set anonymous read '*'\nTo let all "
      "users write:\n  quorate grant set authenticated write '*'\nThe command `quorate` asks Git "
      "for a credential, and takes the environment variable QUORATE_TOKEN instead if it is set. {} "
      "can create the other users.\n",
      name);
}

Result<std::string> OwnName(ApiClient& client, const AccessArguments& arguments) {
  if (!arguments.user.empty()) {
    return arguments.user;
  }
  const Json caller = QUORATE_TRY(Ask(client, "GET", "/api/v1/whoami"));
  const Json user = caller.value("user", Json());
  if (!user.is_string()) {
    return Error(Code::kInvalidArgument, "you are not authenticated as a user: give --user NAME");
  }
  return user.get<std::string>();
}

// A wrong name does not stop the others, so that a removal reaches every user that it can.
Status ChangeMembers(ApiClient& client, const AccessArguments& arguments, std::string_view method,
                     std::string_view result) {
  Status status = Ok();
  for (const std::string& user : arguments.members) {
    const Result<Json> answer =
        Ask(client, method, GroupPath(arguments.group) + "/members/" + PercentEncode(user));
    if (answer) {
      Print("{} {} {}\n", user, result, arguments.group);
      WarnOfOthers(*answer);
      continue;
    }
    const Error& error = answer.error();
    const bool is_first = status || status.error().message() == error.message();
    status =
        is_first ? error : Error(error.code(), status.error().message() + "; " + error.message());
    if (error.code() != Code::kNotFound && error.code() != Code::kInvalidArgument) {
      break;
    }
  }
  return status;
}

void PrintUserTraces(const Json& answer, const std::string& user) {
  for (const Json& rule : answer.value("rules", Json::array())) {
    Print("the rule for {} in {} still names {}. To see it: quorate repo protect {}\n",
          Text(rule, "pattern"), Text(rule, "scope"), user, ShellWord(Text(rule, "scope")));
  }
  for (const Json& lock : answer.value("locks", Json::array())) {
    Print("{} in {} stays locked by {}. To unlock it: quorate lfs unlock {} {}\n",
          Text(lock, "path"), Text(lock, "repository"), user, ShellWord(Text(lock, "repository")),
          ShellWord(Text(lock, "path")));
  }
  if (!answer.value("complete", false)) {
    Print(
        "there may be other rules and locks of {}: `quorate repo protect` and `quorate lfs locks` "
        "list those of one repository\n",
        user);
  }
}

void PrintOwnGrants(const Json& grants) {
  if (grants.empty()) {
    Print("No grant applies. Ask an administrator for one.\n");
    return;
  }
  Print("{:<6} {:<24} {}\n", "MAY", "WHERE", "THROUGH");
  for (const Json& grant : grants) {
    Print("{:<6} {:<24} {}\n", Text(grant, "level"), Text(grant, "scope"), Text(grant, "through"));
  }
}

void PrintOwnRights(const Json& caller) {
  const bool has_limits = caller.contains("token_limits");
  // An administrator needs no grants, and a token with limits hides that role.
  if (!caller.value("administrator", false) && (!has_limits || !caller["grants"].empty())) {
    PrintOwnGrants(caller["grants"]);
  }
  if (has_limits) {
    Print("This token allows at most {} on {}{}\n", Text(caller["token_limits"], "level"),
          Text(caller["token_limits"], "scope"), RefLimitsNote(caller["token_limits"]));
  }
  const std::string places = List(caller, "may_create");
  if (caller.value("may_create", Json()).empty()) {
    Print("You may create no repositories{}.\n", has_limits ? " with it" : "");
  } else {
    Print("You may create repositories {} with {}`quorate repo create NAME`.\n",
          places == "*" ? "anywhere" : "in " + places,
          caller.value("create_on_push", false) ? "a push or " : "");
  }
}

}  // namespace

Status UserCreate(ApiClient& client, const AccessArguments& arguments) {
  Json request = {{"name", arguments.user},
                  {"administrator", arguments.administrator},
                  {"robot", arguments.robot}};
  if (!arguments.no_token) {
    request["token"] = arguments.token;
  }
  const Json user = QUORATE_TRY(Ask(client, "POST", "/api/v1/users", request.dump()));
  Print("created {}\n", Text(user, "name"));
  if (user.value("token", Json()).is_string()) {
    PrintToken(Text(user, "token"));
    PrintEarlierExpiry(user, 0);
  }
  if (user.value("first", false)) {
    ExplainFirstUser(Text(user, "name"));
    for (const Json& node : user.value("nodes_not_told", Json::array())) {
      Print("Node {} has not confirmed this. It may stay open to everybody until it catches up.\n",
            node.dump());
    }
  }
  return Ok();
}

Status UserList(ApiClient& client, const AccessArguments& arguments) {
  const Json document = QUORATE_TRY(Ask(client, "GET", "/api/v1/users"));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  Print("{:<24} {:<14} {}\n", "USER", "KIND", "GROUPS");
  for (const Json& user : document.value("users", Json::array())) {
    const std::string kind = user.value("administrator", false) ? "administrator"
                             : user.value("robot", false)       ? "robot"
                                                                : "user";
    Print("{:<24} {:<14} {}{}\n", Text(user, "name"), kind, List(user, "groups"),
          SuspensionNote(user));
  }
  return Ok();
}

Status UserResume(ApiClient& client, const AccessArguments& arguments) {
  QUORATE_TRY(Ask(client, "PATCH", UserPath(arguments.user), Json{{"suspended", false}}.dump()));
  Print("the tokens and keys of {} are not suspended\n", arguments.user);
  return Ok();
}

Status UserSetAdministrator(ApiClient& client, const AccessArguments& arguments) {
  const Json request = {{"administrator", arguments.administrator}};
  const Json answer = QUORATE_TRY(Ask(client, "PATCH", UserPath(arguments.user), request.dump()));
  Print("{} is {} administrator\n", arguments.user, arguments.administrator ? "an" : "no");
  WarnOfOthers(answer);
  return Ok();
}

Status UserDelete(ApiClient& client, const AccessArguments& arguments) {
  const Json answer = QUORATE_TRY(Ask(client, "DELETE", UserPath(arguments.user)));
  Print("deleted {}, with its tokens and grants\n", arguments.user);
  for (const Json& webhook : answer.value("webhooks", Json::array())) {
    Print(
        "webhook {0} for {2}, which {1} added, is paused. To resume it: quorate webhook set {0} "
        "--adopt. To end it: quorate webhook remove {0}\n",
        Text(webhook, "name"), arguments.user, Text(webhook, "scope"));
  }
  for (const Json& mirror : answer.value("mirrors", Json::array())) {
    const std::string name = Text(mirror, "name");
    const std::string repository = ShellWord(Text(mirror, "repository"));
    const std::string state =
        Text(mirror, "direction") == "push"
            ? fmt::format(
                  "pushes to {} and is paused. To resume it: quorate mirror set {} {} --adopt",
                  Text(mirror, "url"), repository, name)
            : "still pulls from " + Text(mirror, "url");
    Print("mirror {0} of {1}, which {2} added, {3}. To end it: quorate mirror remove {1} {0}\n",
          name, repository, arguments.user, state);
  }
  PrintUserTraces(answer, arguments.user);
  WarnOfOthers(answer);
  return Ok();
}

Status GroupCreate(ApiClient& client, const AccessArguments& arguments) {
  const Json request = {{"name", arguments.group}};
  QUORATE_TRY(Ask(client, "POST", "/api/v1/groups", request.dump()));
  Print("created group {}\n", arguments.group);
  return Ok();
}

Status GroupList(ApiClient& client, const AccessArguments& arguments) {
  const Json document = QUORATE_TRY(Ask(client, "GET", "/api/v1/groups"));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  Print("{:<24} {}\n", "GROUP", "MEMBERS");
  for (const Json& group : document.value("groups", Json::array())) {
    Print("{:<24} {}\n", Text(group, "name"), List(group, "members"));
  }
  return Ok();
}

Status GroupDelete(ApiClient& client, const AccessArguments& arguments) {
  const Json answer = QUORATE_TRY(Ask(client, "DELETE", GroupPath(arguments.group)));
  Print("deleted group {}, with its grants\n", arguments.group);
  WarnOfOthers(answer);
  return Ok();
}

Status GroupAdd(ApiClient& client, const AccessArguments& arguments) {
  return ChangeMembers(client, arguments, "PUT", "is in");
}

Status GroupRemove(ApiClient& client, const AccessArguments& arguments) {
  return ChangeMembers(client, arguments, "DELETE", "is no longer in");
}

Status GrantSet(ApiClient& client, const AccessArguments& arguments) {
  const Json request = {
      {"subject", arguments.subject}, {"level", arguments.level}, {"scope", arguments.scope}};
  const Json answer = QUORATE_TRY(Ask(client, "PUT", "/api/v1/grants", request.dump()));
  Print("{} may {} {}\n", arguments.subject, arguments.level, arguments.scope);
  PrintWarning(answer);
  return Ok();
}

Status GrantList(ApiClient& client, const AccessArguments& arguments) {
  const Json document = QUORATE_TRY(Ask(client, "GET", "/api/v1/grants"));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  Print("{:<24} {:<6} {}\n", "WHO", "MAY", "WHERE");
  for (const Json& grant : document.value("grants", Json::array())) {
    Print("{:<24} {:<6} {}\n", Text(grant, "subject"), Text(grant, "level"), Text(grant, "scope"));
  }
  return Ok();
}

Status GrantRemove(ApiClient& client, const AccessArguments& arguments) {
  const Json request = {
      {"subject", arguments.subject}, {"level", "none"}, {"scope", arguments.scope}};
  const Json answer = QUORATE_TRY(Ask(client, "PUT", "/api/v1/grants", request.dump()));
  Print("{} has no grant on {} any more\n", arguments.subject, arguments.scope);
  WarnOfOthers(answer);
  return Ok();
}

Status TokenCreate(ApiClient& client, const AccessArguments& arguments) {
  const std::string user = QUORATE_TRY(OwnName(client, arguments));
  Json request = {{"name", arguments.token}};
  if (!arguments.level.empty()) {
    request["level"] = arguments.level;
  }
  if (!arguments.scope.empty()) {
    request["scope"] = arguments.scope;
  }
  if (!arguments.refs.empty()) {
    request["refs"] = arguments.refs;
  }
  const std::int64_t expires = QUORATE_TRY(ExpiryOf(arguments.expires));
  if (expires > 0) {
    request["expires_unix"] = expires;
  }
  const Json token = QUORATE_TRY(Ask(client, "POST", UserPath(user) + "/tokens", request.dump()));
  PrintToken(Text(token, "token"));
  PrintEarlierExpiry(token, expires);
  PrintWarning(token);
  return Ok();
}

Status TokenList(ApiClient& client, const AccessArguments& arguments) {
  const std::string user = QUORATE_TRY(OwnName(client, arguments));
  const Json document = QUORATE_TRY(Ask(client, "GET", UserPath(user) + "/tokens"));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  const auto day = [](const Json& token, const char* field) {
    const Json time = token.value(field, Json());
    return time.is_number_integer() ? TimeText(time.get<std::int64_t>()).substr(0, 10) : "never";
  };
  Print("{:<24} {:<6} {:<24} {:<11} {}\n", "TOKEN", "LIMIT", "WHERE", "EXPIRES", "LAST USED");
  for (const Json& token : document.value("tokens", Json::array())) {
    Print("{:<24} {:<6} {:<24} {:<11} {}{}{}\n", Text(token, "name"), Text(token, "level"),
          Text(token, "scope"), day(token, "expires_unix"), day(token, "last_used_unix"),
          RefLimitsNote(token), SuspensionNote(token));
  }
  return Ok();
}

Status TokenRevoke(ApiClient& client, const AccessArguments& arguments) {
  const std::string user = QUORATE_TRY(OwnName(client, arguments));
  const Json answer = QUORATE_TRY(
      Ask(client, "DELETE", UserPath(user) + "/tokens/" + PercentEncode(arguments.token)));
  Print("revoked {} of {}\n", arguments.token, user);
  WarnOfOthers(answer);
  return Ok();
}

Status KeyAdd(ApiClient& client, const AccessArguments& arguments) {
  std::ifstream file(arguments.key_file, std::ios::binary);
  const std::string key((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  if (!file) {
    return Error(Code::kNotFound, "cannot read " + arguments.key_file);
  }
  // A private key must not leave this machine.
  const access::PublicKey parsed = QUORATE_TRY(access::ParsePublicKey(KeyFileText(key)));
  const std::string user = QUORATE_TRY(OwnName(client, arguments));
  const Json request = {{"name", arguments.key}, {"key", parsed.type + " " + parsed.blob}};
  const Json added = QUORATE_TRY(Ask(client, "POST", UserPath(user) + "/keys", request.dump()));
  Print("{} may use the key {} for SSH: {}\n", user, arguments.key, parsed.Fingerprint());
  if (const std::string expiry = KeyExpiryText(added); !expiry.empty()) {
    Print("It expires at {}, because a key cannot outlive the token that added it.\n", expiry);
  }
  return Ok();
}

Status KeyList(ApiClient& client, const AccessArguments& arguments) {
  const std::string user = QUORATE_TRY(OwnName(client, arguments));
  const Json document = QUORATE_TRY(Ask(client, "GET", UserPath(user) + "/keys"));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  for (const Json& key : document.value("keys", Json::array())) {
    const std::string expiry = KeyExpiryText(key);
    Print("{:<24} {}{}{}\n", Text(key, "name"), Text(key, "key"),
          expiry.empty() ? "" : " (expires " + expiry + ")", SuspensionNote(key));
  }
  return Ok();
}

Status KeyRemove(ApiClient& client, const AccessArguments& arguments) {
  const std::string user = QUORATE_TRY(OwnName(client, arguments));
  const Json answer =
      QUORATE_TRY(Ask(client, "DELETE", UserPath(user) + "/keys/" + PercentEncode(arguments.key)));
  Print("removed {} of {}\n", arguments.key, user);
  WarnOfOthers(answer);
  return Ok();
}

Status SigningKeyAdd(ApiClient& client, const AccessArguments& arguments) {
  const std::string key = KeyFileText(QUORATE_TRY(ReadSecretFile(arguments.key_file)));
  if (key.contains("PRIVATE KEY")) {  // It must not leave this machine.
    return Error(
        Code::kInvalidArgument,
        fmt::format("{0} is a private key. `openssl pkey -pubout -in {0}` prints its public one",
                    ShellWord(arguments.key_file)));
  }
  const Json request = {{"name", arguments.key}, {"robot", arguments.user}, {"key", key}};
  const Json added = QUORATE_TRY(Ask(client, "POST", "/api/v1/signing-keys",
                                     request.dump(-1, ' ', false, Json::error_handler_t::replace)));
  Print("tokens that this key signs, with \"kid\": \"{}\", act for {}\n", Text(added, "name"),
        Text(added, "robot"));
  return Ok();
}

Status SigningKeyList(ApiClient& client, const AccessArguments& arguments) {
  const Json document = QUORATE_TRY(Ask(client, "GET", "/api/v1/signing-keys"));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  Print("{:<24} {:<24} {}\n", "KEY", "ROBOT", "FINGERPRINT");
  for (const Json& key : document.value("signing_keys", Json::array())) {
    Print("{:<24} {:<24} {}\n", Text(key, "name"), Text(key, "robot"), Text(key, "fingerprint"));
  }
  return Ok();
}

Status SigningKeyRemove(ApiClient& client, const AccessArguments& arguments) {
  const Json answer =
      QUORATE_TRY(Ask(client, "DELETE", "/api/v1/signing-keys/" + PercentEncode(arguments.key)));
  Print("removed {}, and so revoked all its tokens\n", arguments.key);
  WarnOfOthers(answer);
  return Ok();
}

Status WhoAmI(ApiClient& client, const AccessArguments& arguments) {
  const Json caller = QUORATE_TRY(Ask(client, "GET", "/api/v1/whoami"));
  if (arguments.json) {
    PrintJson(caller);
  } else if (caller.value("user", Json()).is_null()) {
    Print("nobody: no token was given\n");
  } else {
    Print("{}, with token {}{}\n", Text(caller, "user"), Text(caller, "token"),
          caller.value("administrator", false) ? ", an administrator" : "");
    PrintOwnRights(caller);
  }
  return Ok();
}

}  // namespace quorate::cli
