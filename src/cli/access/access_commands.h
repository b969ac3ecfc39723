// The commands `quorate user`, `group`, `grant`, `token`, `key`, `signing-key` and `whoami`. They call the API of a running
// server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct AccessArguments {
  std::string user;
  std::string group;
  std::vector<std::string> members;
  std::string subject;
  std::string level;
  std::string scope;
  std::vector<std::string> refs;
  std::string token;    // Its name.
  std::string expires;  // "90d"; empty: never.
  std::string key;      // Its name.
  std::string key_file;
  bool administrator = false;
  bool robot = false;
  bool no_token = false;
  bool json = false;
};

Status UserCreate(ApiClient& client, const AccessArguments& arguments);
Status UserList(ApiClient& client, const AccessArguments& arguments);
Status UserSetAdministrator(ApiClient& client, const AccessArguments& arguments);
Status UserResume(ApiClient& client, const AccessArguments& arguments);
Status UserDelete(ApiClient& client, const AccessArguments& arguments);

Status GroupCreate(ApiClient& client, const AccessArguments& arguments);
Status GroupList(ApiClient& client, const AccessArguments& arguments);
Status GroupDelete(ApiClient& client, const AccessArguments& arguments);
Status GroupAdd(ApiClient& client, const AccessArguments& arguments);
Status GroupRemove(ApiClient& client, const AccessArguments& arguments);

Status GrantSet(ApiClient& client, const AccessArguments& arguments);
Status GrantList(ApiClient& client, const AccessArguments& arguments);
Status GrantRemove(ApiClient& client, const AccessArguments& arguments);

// `user` is empty for the caller's own tokens.
Status TokenCreate(ApiClient& client, const AccessArguments& arguments);
Status TokenList(ApiClient& client, const AccessArguments& arguments);
Status TokenRevoke(ApiClient& client, const AccessArguments& arguments);

// `key_file` is that of a public key.
Status KeyAdd(ApiClient& client, const AccessArguments& arguments);
Status KeyList(ApiClient& client, const AccessArguments& arguments);
Status KeyRemove(ApiClient& client, const AccessArguments& arguments);

Status SigningKeyAdd(ApiClient& client, const AccessArguments& arguments);
Status SigningKeyList(ApiClient& client, const AccessArguments& arguments);
Status SigningKeyRemove(ApiClient& client, const AccessArguments& arguments);

Status WhoAmI(ApiClient& client, const AccessArguments& arguments);

}  // namespace quorate::cli
