// Asks Git for credentials, so that users store one for both programs (gitcredentials(7)).
#pragma once

#include <optional>
#include <string>

namespace quorate::cli {

struct Credential {
  std::string protocol;  // "http"
  std::string host;      // HOST:PORT
  std::string username{};
  std::string password{};
};

// `git credential fill`. With `may_prompt` it may ask on the terminal; otherwise only helpers answer.
// Nothing: there is no git, or it has none.
std::optional<Credential> AskGit(const Credential& wanted, bool may_prompt);
// `git credential approve` or `reject`: helpers store the credential, or forget it.
void TellGit(const Credential& credential, bool works);

// The file that Git's setting http.sslCAInfo, or http.URL.sslCAInfo, names for `url`. Empty: none.
std::string AuthorityOfGit(const std::string& url);

}  // namespace quorate::cli
