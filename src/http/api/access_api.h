// Users, groups, grants, tokens and keys (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Result<Json> ShowCaller(Request& request);
Result<Json> ListUsers(Request& request);
Result<Json> CreateUser(Request& request);
Result<Json> ChangeUser(Request& request);
Result<Json> DeleteUser(Request& request);

Result<Json> ListTokens(Request& request);
Result<Json> CreateToken(Request& request);
Result<Json> RevokeToken(Request& request);
Result<Json> ListKeys(Request& request);
Result<Json> AddKey(Request& request);
Result<Json> RemoveKey(Request& request);

Result<Json> ListGroups(Request& request);
Result<Json> CreateGroup(Request& request);
Result<Json> DeleteGroup(Request& request);
Result<Json> AddMember(Request& request);
Result<Json> RemoveMember(Request& request);

Result<Json> ListGrants(Request& request);
Result<Json> SetGrant(Request& request);

}  // namespace quorate::http
