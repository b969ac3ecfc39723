#include "peer/certificates.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <ctime>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/secret_text.h"

namespace quorate::peer {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

Status Check(const error_code& failed, const std::string& path) {
  return failed ? Error(Code::kInvalidArgument, path + ": " + failed.message()) : Ok();
}

Result<TlsContext> MakeContext(const CertificateFiles& files, const std::string& ca,
                               const std::string& cert, const std::string& key) {
  const bool for_nodes = !files.ca.empty();
  auto context = std::make_shared<asio::ssl::context>(for_nodes ? asio::ssl::context::tlsv13
                                                                : asio::ssl::context::tls_server);
  error_code failed;
  // OpenSSL would ask the terminal for the password of an encrypted key.
  context->set_password_callback([](std::size_t, auto) { return std::string(); }, failed);
  context->use_certificate_chain(asio::buffer(cert), failed);
  QUORATE_TRY(Check(failed, files.cert));
  context->use_private_key(asio::buffer(key), asio::ssl::context::pem, failed);
  QUORATE_TRY(Check(failed, files.key));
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
  QUORATE_TRY(Check(failed, files.ca));
  context->set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert, failed);
  QUORATE_TRY(Check(failed, files.ca));
  SSL_CTX_set_num_tickets(context->native_handle(), 0);  // Connections are few and long.
  return context;
}

std::chrono::sys_seconds ExpiryOf(const X509* certificate) {
  std::tm end{};
  const bool readable = ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1;
  return std::chrono::sys_seconds(std::chrono::seconds(readable ? ::timegm(&end) : 0));
}

// An authority that is being replaced may stay in the file, so the newest one counts.
std::chrono::sys_seconds ExpiryOf(SSL_CTX* context) {
  const std::chrono::sys_seconds own = ExpiryOf(SSL_CTX_get0_certificate(context));
  std::optional<std::chrono::sys_seconds> authority;
  const auto* const trusted = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i) {
    if (const X509* const one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i))) {
      authority = std::max(authority.value_or(ExpiryOf(one)), ExpiryOf(one));
    }
  }
  return std::min(own, authority.value_or(own));
}

}  // namespace

Result<bool> Certificates::Load() {
  std::string ca;
  if (!files_.ca.empty()) {
    ca = KeyFileText(QUORATE_TRY(file_system_.ReadFile(files_.ca)));
  }
  const std::string cert = KeyFileText(QUORATE_TRY(file_system_.ReadFile(files_.cert)));
  const std::string key = KeyFileText(QUORATE_TRY(file_system_.ReadFile(files_.key)));
  std::string contents = ca + '\0' + cert + '\0' + key;
  if (contents == loaded_) {
    return false;
  }
  TlsContext context = QUORATE_TRY(MakeContext(files_, ca, cert, key));
  loaded_ = std::move(contents);
  if (files_.events.on_use) {
    files_.events.on_use({.expiry = ExpiryOf(context->native_handle())});
  }
  const MutexLock lock(mutex_);
  context_ = std::move(context);
  return true;
}

TlsContext Certificates::context() const {
  const MutexLock lock(mutex_);
  return context_;
}

std::string Certificates::fingerprint() const {
  return FingerprintOf(SSL_CTX_get0_certificate(context()->native_handle()));
}

std::string FingerprintOf(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  QUORATE_CHECK(X509_digest(certificate, EVP_sha256(), digest.data(), &size) == 1);
  return HexEncode({reinterpret_cast<const char*>(digest.data()), size});
}

}  // namespace quorate::peer
