#include "mirror/remedies.h"

#include <fmt/format.h>

#include <cstddef>

#include "base/percent.h"
#include "base/secret_text.h"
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

std::string AdviseOnCredential(const access::Mirror& mirror) {
  const bool has_blank = TrimSecret(mirror.credential) != mirror.credential;
  return fmt::format("{} {} credential (HTTP 401){}; to store a new one, set \"credential\"",
                     OtherSideOf(mirror), mirror.credential.empty() ? "needs a" : "refuses the",
                     has_blank ? ", which begins or ends with an invisible space" : "");
}

// `ssh` prints the fingerprint only if the mirror has another key of the same type.
std::string AdviseOnHostKey(std::string_view failure, const access::Mirror& mirror) {
  constexpr std::size_t kFingerprintBytes = 50;
  const std::size_t at = failure.find("SHA256:");
  const Result<service::RemoteAccess> access = service::AccessOf({.url = mirror.url});
  const HostPort endpoint = access ? access->endpoint : HostPort{};
  return fmt::format(
      "{} has another host key than the mirror knows for its host and port{}; if its operator "
      "confirms that, run "
      "`ssh-keyscan -p {} {} >host-keys` and set \"host_key\"",
      OtherSideOf(mirror),
      at == std::string_view::npos ? ""
                                   : fmt::format(" ({})", failure.substr(at, kFingerprintBytes)),
      endpoint.port, endpoint.host);
}

Result<service::RemoteAccess> PlaceOf(const std::string& location) {
  return service::AccessOf({.url = http_client::PublicUrl(location).value_or("")});
}

}  // namespace

std::string WithRemedy(const std::string& failure, const access::Mirror& mirror) {
  using git::Complaint;
  if (git::Complains(failure, Complaint::kNeedsCredential)) {
    return AdviseOnCredential(mirror);
  }
  if (git::Complains(failure, Complaint::kHostKeyRefused)) {
    return AdviseOnHostKey(failure, mirror);
  }
  if (git::Complains(failure, Complaint::kOwnKeyRefused)) {
    return fmt::format(
        "{} refuses the mirror's key (Permission denied); allow its \"public_key\" there, or set "
        "\"private_key\"",
        OtherSideOf(mirror));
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

std::string DescribeRedirect(int status, const std::string& location,
                             const access::Mirror& mirror) {
  const Result<service::RemoteAccess> place = PlaceOf(location);
  if (!place) {
    return fmt::format(
        "{} redirects (HTTP {}), but to no URL that a mirror can use; for another one, set \"url\"",
        OtherSideOf(mirror), status);
  }
  if (!place->url.ends_with(kListingPath)) {
    return fmt::format(
        "{} redirects to {} (HTTP {}), which is no repository; check the URL, or if that page is "
        "for signing in, set \"credential\"",
        OtherSideOf(mirror), place->url, status);
  }
  const std::string url = place->url.substr(0, place->url.size() - kListingPath.size());
  // Only an administrator of the server may take the stored credential to another path.
  const bool needs_credential =
      !mirror.credential.empty() &&
      !(mirror.calls_any_host && http_client::HaveOneOrigin(mirror.url, url));
  return fmt::format(R"({0} redirects to {1} (HTTP {2}); if that is right, set "url": "{1}"{3})",
                     OtherSideOf(mirror), url, status,
                     needs_credential ? R"( and "credential")" : "");
}

}  // namespace quorate::mirror
