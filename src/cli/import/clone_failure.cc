#include "cli/import/clone_failure.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/shell_word.h"
#include "cli/common/authorities.h"
#include "git/complaints.h"
#include "http_client/http_client.h"
#include "http_client/url.h"

namespace quorate::cli {
namespace {

// Git follows a redirect unless `http.followRedirects` forbids it, but takes no credential to another server.
bool MayComeOfRedirect(std::string_view message) {
  return git::Complains(message, git::Complaint::kNeedsCredential) ||
         git::Complains(message, git::Complaint::kRedirected);
}

// The URL of the repository to which the source redirects. Git's message lacks it.
std::optional<std::string> FindRedirect(std::string url) {
  constexpr std::string_view kRefs = "/info/refs";
  url.erase(url.find_last_not_of('/') + 1);
  const Result<http_client::Response> response =
      http_client::HttpClient({.timeout = std::chrono::seconds(10),
                               .drop_body = true,
                               .ca_file = AuthorityFor(url),
                               .use_proxy = true})
          .Send({.url = fmt::format("{}{}?service=git-upload-pack", url, kRefs)});
  const std::optional<std::string> to =
      response ? http_client::PublicUrl(response->location) : std::nullopt;
  return to && to->ends_with(kRefs) ? std::optional(to->substr(0, to->size() - kRefs.size()))
                                    : std::nullopt;
}

}  // namespace

Error ExplainCloneFailure(const SourceAddress& address, const Error& failure) {
  const std::string& message = failure.message();
  const std::optional<std::string> moved =
      address.is_http() && MayComeOfRedirect(message) ? FindRedirect(address.text) : std::nullopt;
  if (!moved) {
    return {failure.code(), ExplainCertificate(message)};
  }
  return {failure.code(),
          fmt::format("{0}; the source redirects to {1}, so run `quorate repo import {2}` with "
                      "the same options, and a credential for that URL if it needs one",
                      message, *moved, ShellWord(*moved))};
}

}  // namespace quorate::cli
