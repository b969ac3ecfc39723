#include "cli/common/credentials.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/git_process.h"

namespace quorate::cli {
namespace {

std::optional<std::string> RunGitFor(std::vector<std::string> words, std::string description,
                                     bool may_prompt) {
  GitCall call{
      .words = std::move(words), .input = std::move(description), .shows_errors = may_prompt};
  if (!may_prompt) {
    call.environment = {"GIT_TERMINAL_PROMPT=0", "GIT_ASKPASS="};
  }
  Result<std::string> answer = RunGit(call);
  return answer ? std::optional(*std::move(answer)) : std::nullopt;
}

std::string Describe(const Credential& credential) {
  std::string text = fmt::format("protocol={}\nhost={}\n", credential.protocol, credential.host);
  if (!credential.password.empty()) {
    text += fmt::format("username={}\npassword={}\n", credential.username, credential.password);
  }
  return text + "\n";
}

}  // namespace

std::optional<Credential> AskGit(const Credential& wanted, bool may_prompt) {
  const std::optional<std::string> answer =
      RunGitFor({"credential", "fill"}, Describe(wanted), may_prompt);
  if (!answer) {
    return std::nullopt;
  }
  Credential found = wanted;
  for (std::string_view rest = *answer; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (line.starts_with("username=")) {
      found.username = line.substr(line.find('=') + 1);
    } else if (line.starts_with("password=")) {
      found.password = line.substr(line.find('=') + 1);
    }
  }
  return found.password.empty() ? std::nullopt : std::optional(std::move(found));
}

void TellGit(const Credential& credential, bool works) {
  static_cast<void>(RunGitFor({"credential", works ? "approve" : "reject"}, Describe(credential),
                              /*may_prompt=*/false));
}

std::string AuthorityOfGit(const std::string& url) {
  const std::string line =
      RunGitFor({"config", "--type=path", "--get-urlmatch", "http.sslCAInfo", url}, "",
                /*may_prompt=*/false)
          .value_or("");
  return line.substr(0, line.find('\n'));
}

}  // namespace quorate::cli
