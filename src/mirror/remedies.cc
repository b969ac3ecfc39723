#include "mirror/remedies.h"

#include <fmt/format.h>

#include <cstddef>

#include "base/percent.h"
#include "base/secret_text.h"
#include "base/shell_word.h"
#include "git/complaints.h"
#include "http_client/certificate_faults.h"
#include "http_client/url.h"
#include "service/remote/remote.h"

namespace quorate::mirror {
namespace {

constexpr std::string_view kListingPath = "/info/refs";

std::string_view OtherSideOf(const access::Mirror& mirror) {
  return mirror.pushes ? "the target" : "the source";
}

std::string AdviseOnCredential(std::string_view repository, const access::Mirror& mirror) {
  const bool has_blank = TrimSecret(mirror.credential) != mirror.credential;
  return fmt::format("{} {} credential (HTTP 401){}; {} stores a new one", OtherSideOf(mirror),
                     mirror.credential.empty() ? "needs a" : "refuses the",
                     has_blank ? ", which begins or ends with an invisible space" : "",
                     SetCommand(repository, mirror, "--credential-file FILE"));
}

// `ssh` prints the fingerprint only if the mirror has another key of the same type.
std::string AdviseOnHostKey(std::string_view failure, std::string_view repository,
                            const access::Mirror& mirror) {
  constexpr std::size_t kFingerprintBytes = 50;
  const std::size_t at = failure.find("SHA256:");
  const Result<service::RemoteAccess> access = service::AccessOf({.url = mirror.url});
  const HostPort endpoint = access ? access->endpoint : HostPort{};
  return fmt::format(
      "{} has another host key than the mirror knows for its host and port{}; if its operator "
      "confirms that, run "
      "`ssh-keyscan -p {} {} >host-keys` and {}",
      OtherSideOf(mirror),
      at == std::string_view::npos ? ""
                                   : fmt::format(" ({})", failure.substr(at, kFingerprintBytes)),
      endpoint.port, endpoint.host, SetCommand(repository, mirror, "--host-key host-keys"));
}

Result<service::RemoteAccess> PlaceOf(const std::string& location) {
  return service::AccessOf({.url = http_client::PublicUrl(location).value_or("")});
}

}  // namespace

std::string SetCommand(std::string_view repository, const access::Mirror& mirror,
                       std::string_view options) {
  return fmt::format("`quorate mirror set {} {} {}`", ShellWord(repository), mirror.name, options);
}

std::string WithRemedy(const std::string& failure, std::string_view repository,
                       const access::Mirror& mirror) {
  using git::Complaint;
  if (git::Complains(failure, Complaint::kNeedsCredential)) {
    return AdviseOnCredential(repository, mirror);
  }
  if (git::Complains(failure, Complaint::kHostKeyRefused)) {
    return AdviseOnHostKey(failure, repository, mirror);
  }
  if (git::Complains(failure, Complaint::kOwnKeyRefused)) {
    return fmt::format(
        "{} refuses the mirror's key (Permission denied); allow the key that `quorate mirror list "
        "{} --json` shows, or run {}",
        OtherSideOf(mirror), ShellWord(repository),
        SetCommand(repository, mirror, "--private-key FILE"));
  }
  if (git::Complains(failure, Complaint::kNoAccount)) {
    return "ssh does not start, because Quorate's user id has no account; install libnss-wrapper "
           "on every node, or add the id to /etc/passwd";
  }
  if (git::Complains(failure, Complaint::kSshMissing)) {
    return "ssh is missing; install openssh-client on every node";
  }
  return http_client::WithCertificateRemedy(failure, http_client::kTrustOnNodes);
}

std::string UrlToFollow(const std::string& url, const std::string& location) {
  const std::string longer = url.substr(0, url.find_last_not_of('/') + 1) + ".git";
  const Result<service::RemoteAccess> wanted = PlaceOf(longer + std::string(kListingPath));
  const Result<service::RemoteAccess> found = PlaceOf(location);
  // A server may encode the path differently.
  return wanted && found && service::IsSameServer(*wanted, *found) &&
                 PercentDecodeLeniently(wanted->path) == PercentDecodeLeniently(found->path)
             ? longer
             : "";
}

std::string DescribeRedirect(int status, const std::string& location, std::string_view repository,
                             const access::Mirror& mirror) {
  const Result<service::RemoteAccess> place = PlaceOf(location);
  if (!place) {
    return fmt::format(
        "{} redirects (HTTP {}), but to no URL that a mirror can use; {} sets another one",
        OtherSideOf(mirror), status, SetCommand(repository, mirror, "--url URL"));
  }
  if (!place->url.ends_with(kListingPath)) {
    return fmt::format(
        "{} redirects to {} (HTTP {}), which is no repository; check the URL, or if that page is "
        "for signing in, run {}",
        OtherSideOf(mirror), place->url, status,
        SetCommand(repository, mirror, "--credential-file FILE"));
  }
  const std::string url = place->url.substr(0, place->url.size() - kListingPath.size());
  // Only an administrator of the server may take the stored credential to another path.
  const bool needs_credential =
      !mirror.credential.empty() &&
      !(mirror.calls_any_host && http_client::HaveOneOrigin(mirror.url, url));
  return fmt::format(
      "{} redirects to {} (HTTP {}); if that is right, run {}", OtherSideOf(mirror), url, status,
      SetCommand(repository, mirror,
                 "--url " + ShellWord(url) + (needs_credential ? " --credential-file FILE" : "")));
}

}  // namespace quorate::mirror
