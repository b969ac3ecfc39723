#include "peer/internal/pem_context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <memory>
#include <optional>

#include "peer/internal/asio.h"

namespace quorate::peer::internal {
namespace {

Status CheckPemFile(const error_code& failed, const std::string& path) {
  return failed ? Error(Code::kInvalidArgument, path + ": " + failed.message()) : Ok();
}

// Returns X509_V_OK, or why the certificate is not valid for `purpose`.
int VerifyOwnChain(SSL_CTX* context, int purpose) {
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get_extra_chain_certs(context, &intermediates);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free);
  int verdict = X509_V_ERR_OUT_OF_MEM;
  if (check != nullptr &&
      X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context),
                          SSL_CTX_get0_certificate(context), intermediates) == 1 &&
      X509_STORE_CTX_set_purpose(check.get(), purpose) == 1) {
    verdict =
        X509_verify_cert(check.get()) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check.get());
  }
  ERR_clear_error();
  return verdict;
}

// Without key identifiers, OpenSSL takes the first authority that has the issuer's name. A new one often has the old name.
int HasIssued(X509_STORE_CTX* /*check*/, X509* certificate, X509* issuer) {
  ERR_set_mark();
  const bool has_issued = X509_check_issued(issuer, certificate) == X509_V_OK &&
                          X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_pop_to_mark();
  return has_issued ? 1 : 0;
}

std::chrono::sys_seconds SecondsOf(const ASN1_TIME* time) {
  std::tm parts{};
  const bool readable = ASN1_TIME_to_tm(time, &parts) == 1;
  return std::chrono::sys_seconds(std::chrono::seconds(readable ? ::timegm(&parts) : 0));
}

CertificateTimes ValidityOf(const X509* certificate) {
  return {.begin = SecondsOf(X509_get0_notBefore(certificate)),
          .expiry = SecondsOf(X509_get0_notAfter(certificate))};
}

}  // namespace

Result<TlsContext> MakeContext(const CertificateFiles& files, const std::string& ca,
                               const std::string& cert, const std::string& key) {
  const bool for_nodes = !files.ca.empty();
  auto context = std::make_shared<asio::ssl::context>(for_nodes ? asio::ssl::context::tlsv13
                                                                : asio::ssl::context::tls_server);
  error_code failed;
  // OpenSSL would ask the terminal for the password of an encrypted key.
  context->set_password_callback([](std::size_t, auto) { return std::string(); }, failed);
  context->use_certificate_chain(asio::buffer(cert), failed);
  QUORATE_TRY(CheckPemFile(failed, files.cert));
  context->use_private_key(asio::buffer(key), asio::ssl::context::pem, failed);
  QUORATE_TRY(CheckPemFile(failed, files.key));
  // OpenSSL keeps one pair for each type of key, so it has not compared a key of another type.
  if (SSL_CTX_check_private_key(context->native_handle()) != 1) {
    ERR_clear_error();  // The next TLS operation of this thread would report it as its own.
    return Error(Code::kInvalidArgument,
                 files.key + ": the key does not match the certificate " + files.cert);
  }
  if (!for_nodes) {
    SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_2_VERSION);
    return context;
  }
  context->add_certificate_authority(asio::buffer(ca), failed);
  QUORATE_TRY(CheckPemFile(failed, files.ca));
  context->set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert, failed);
  QUORATE_TRY(CheckPemFile(failed, files.ca));
  // An intermediate authority in the file counts without its root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context->native_handle()), X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_set_check_issued(SSL_CTX_get_cert_store(context->native_handle()), HasIssued);
  SSL_CTX_set_num_tickets(context->native_handle(), 0);  // Connections are few and long.
  return context;
}

Status CheckOwnChain(const CertificateFiles& files, const TlsContext& context) {
  for (const int purpose : {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER}) {
    const int verdict = VerifyOwnChain(context->native_handle(), purpose);
    if (verdict == X509_V_ERR_INVALID_PURPOSE) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{}: the certificate or its authority does not allow {}", files.cert,
                               purpose == X509_PURPOSE_SSL_CLIENT ? "clientAuth" : "serverAuth"));
    }
    if (verdict != X509_V_OK) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{} is not valid under {}: {}", files.cert, files.ca,
                               X509_verify_cert_error_string(verdict)));
    }
  }
  return Ok();
}

// An authority that is being replaced may stay in the file, so the newest one counts.
CertificateTimes TimesOf(const TlsContext& context) {
  const CertificateTimes own = ValidityOf(SSL_CTX_get0_certificate(context->native_handle()));
  std::optional<CertificateTimes> authority;
  const auto* const trusted =
      X509_STORE_get0_objects(SSL_CTX_get_cert_store(context->native_handle()));
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i) {
    const X509* const one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i));
    if (one != nullptr && (!authority || ValidityOf(one).expiry > authority->expiry)) {
      authority = ValidityOf(one);
    }
  }
  return authority && authority->expiry < own.expiry ? *authority : own;
}

}  // namespace quorate::peer::internal
