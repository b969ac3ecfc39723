#include "cli/common/authorities.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdlib>

#include "cli/common/credentials.h"
#include "http_client/certificate_faults.h"

namespace quorate::cli {
namespace {

std::string AuthorityOfEnvironment() {
  const char* const value = std::getenv("GIT_SSL_CAINFO");  // NOLINT(concurrency-mt-unsafe)
  return value == nullptr ? "" : value;
}

std::string HowToTrust(std::string_view message) {
  constexpr std::string_view kScheme = "https://";
  if (const std::string file = AuthorityOfEnvironment(); !file.empty()) {
    return fmt::format("add it to {}, which GIT_SSL_CAINFO names", file);
  }
  const std::size_t begin = message.rfind(kScheme);
  if (begin == std::string_view::npos) {
    return "get its file, such as ca.crt, and name that in GIT_SSL_CAINFO";
  }
  std::string_view host = message.substr(begin + kScheme.size());
  host = host.substr(0, host.find_first_not_of("abcdefghijklmnopqrstuvwxyz"
                                               "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]"));
  host.remove_suffix(host.ends_with(':') ? 1 : 0);
  return fmt::format(
      "get its file, such as ca.crt, and run `git config --global http.https://{}.sslCAInfo "
      "/PATH/ca.crt`",
      host);
}

}  // namespace

std::string AuthorityFor(const std::string& url) {
  const std::string file = AuthorityOfEnvironment();
  return file.empty() ? AuthorityOfGit(url) : file;
}

std::string ExplainCertificate(std::string_view message) {
  return http_client::WithCertificateRemedy(message, HowToTrust(message));
}

}  // namespace quorate::cli
