#include "http_client/certificate_faults.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

namespace quorate::http_client {
namespace {

std::string RemedyFor(std::string_view message, std::string_view how_to_trust) {
  const auto has = [message](std::initializer_list<std::string_view> phrases) {
    return std::ranges::any_of(
        phrases, [message](std::string_view phrase) { return message.contains(phrase); });
  };
  if (has({"certificate subject name", "x509: certificate is valid for",
           "x509: certificate is not valid for any names", "x509: cannot validate certificate for",
           "x509: certificate relies on legacy Common Name"})) {
    return "the certificate is for another name: put that name into the URL, or get a certificate "
           "for this one";
  }
  if (has({"certificate has expired", "certificate is not yet valid", "certificate not activated",
           "certificate not valid yet"})) {
    return "renew that certificate, or correct the clock if its dates are right";
  }
  if (has({"unable to get local issuer certificate", "unable to get issuer certificate",
           "self-signed certificate", "self signed certificate", "certificate signer not trusted",
           "certificate signed by unknown authority"})) {
    return fmt::format("the certificate's authority is unknown: {}", how_to_trust);
  }
  // With GnuTLS, older releases of libcurl give no reason.
  if (has({"server certificate verification failed"})) {
    return fmt::format("unless the certificate has expired, its authority is unknown: {}",
                       how_to_trust);
  }
  return "";
}

}  // namespace

std::string WithCertificateRemedy(std::string_view message, std::string_view how_to_trust) {
  const std::string remedy = RemedyFor(message, how_to_trust);
  return fmt::format("{}{}{}", message, remedy.empty() ? "" : "; ", remedy);
}

}  // namespace quorate::http_client
