// What one issuer of identity tokens is believed, and which of its tokens are a robot here.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "oidc/signed_token.h"

namespace quorate::oidc {

// Clocks may differ by so much.
inline constexpr std::int64_t kLeewaySeconds = 60;

// The jobs that are this robot: those whose token has all of these claims.
struct RobotRule {
  std::string robot;
  std::map<std::string, std::string> claims;  // A final "*" stands for any text.
};

struct IssuerOptions {
  std::string issuer;
  std::string audience;
  std::string keys_file{};  // A JSON Web Key Set; empty: the issuer publishes it.
  std::string ca_file{};    // Who certifies the issuer; empty: those whom the machine trusts.
  std::vector<RobotRule> robots{};
};
// kInvalidArgument: something is missing, or would let in everybody who has a token of this issuer.
Status CheckIssuer(const IssuerOptions& options);

// A program that has shown an identity token.
struct Job {
  std::string robot;
  std::string name;  // From the claim "sub", such as "repo:acme/tool:ref:refs/heads/main".
};

// kInvalidArgument: the token is not valid at this time, or not meant for `audience`.
Status CheckTimeAndAudience(const nlohmann::json& claims, const std::string& audience,
                            std::int64_t now_unix);
// Reads the claims of a token whose signature is right. kInvalidArgument says why it does not count.
Result<Job> ValidateClaims(const IssuerOptions& options, const nlohmann::json& claims,
                           std::int64_t now_unix);
// The claim "sub" as a name for the history of repositories.
std::string NameOfJob(const nlohmann::json& claims);

}  // namespace quorate::oidc
