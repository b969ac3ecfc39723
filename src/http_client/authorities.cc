#include "http_client/authorities.h"

#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

namespace quorate::http_client {
namespace {

// Like OpenSSL, it ignores a path that does not exist. libcurl would refuse every connection.
std::string ExistingPathIn(const char* variable, bool is_list) {
  const char* const value = std::getenv(variable);
  std::string path = value == nullptr ? "" : value;
  path = path.substr(0, is_list ? path.find(':') : path.size());
  std::error_code ignored;
  return !path.empty() && std::filesystem::exists(path, ignored)
             ? std::filesystem::absolute(path, ignored).string()
             : "";
}

}  // namespace

Authorities Authorities::OfProcess() {
  return {.file = ExistingPathIn("SSL_CERT_FILE", /*is_list=*/false),
          .directory = ExistingPathIn("SSL_CERT_DIR", /*is_list=*/true)};
}

std::vector<std::string> Authorities::AsVariables() const {
  std::vector<std::string> variables;
  if (!file.empty()) {
    variables.push_back("SSL_CERT_FILE=" + file);
  }
  if (!directory.empty()) {
    variables.push_back("SSL_CERT_DIR=" + directory);
  }
  return variables;
}

}  // namespace quorate::http_client
