// HttpsServer: serves one connection at a time on loopback, and keeps it for further requests. It reads only their heads.
#pragma once

#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "env/posix/file_descriptor.h"
#include "http_client/testing/loopback_server.h"
#include "net/asio.h"

namespace quorate::gitlab {

class HttpsServer {
 public:
  // Writes its certificate, which it has signed itself, to `file`.
  HttpsServer(const std::string& file, http_client::LoopbackServer::Handler handler)
      : handler_(std::move(handler)) {
    MakeCertificate(file);
    thread_ = std::thread([this] {
      for (int client = 0;
           (client = ::accept4(listener_.native_handle(), nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        ++connections_;
        Serve(env::FileDescriptor(client));
      }
    });
  }
  // REQUIRES: no client is connected.
  ~HttpsServer() {
    ::shutdown(listener_.native_handle(), SHUT_RDWR);
    thread_.join();
  }
  HttpsServer(const HttpsServer&) = delete;
  HttpsServer& operator=(const HttpsServer&) = delete;

  std::string url() const {
    return fmt::format("https://127.0.0.1:{}", listener_.local_endpoint().port());
  }
  int connections() const { return connections_; }

 private:
  template <class T>
  using Owned = std::unique_ptr<T, void (*)(T*)>;

  void MakeCertificate(const std::string& file) {
    constexpr long kDay = 86'400;
    const Owned<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free);
    const Owned<X509> owned(X509_new(), X509_free);
    X509* const certificate = owned.get();
    X509_set_version(certificate, X509_VERSION_3);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -kDay);
    X509_gmtime_adj(X509_getm_notAfter(certificate), kDay);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>("test"), -1, -1, 0);
    X509_set_issuer_name(certificate, X509_get_subject_name(certificate));
    const Owned<X509_EXTENSION> address(
        X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, "IP:127.0.0.1"),
        X509_EXTENSION_free);
    X509_add_ext(certificate, address.get(), -1);
    X509_set_pubkey(certificate, key.get());
    X509_sign(certificate, key.get(), EVP_sha256());
    SSL_CTX_use_certificate(tls_.get(), certificate);
    SSL_CTX_use_PrivateKey(tls_.get(), key.get());
    const Owned<BIO> out(BIO_new_file(file.c_str(), "w"), BIO_vfree);
    PEM_write_bio_X509(out.get(), certificate);
  }

  void Serve(const env::FileDescriptor& client) {
    const Owned<SSL> session(SSL_new(tls_.get()), SSL_free);
    SSL_set_fd(session.get(), client.fd());
    SSL_set_accept_state(session.get());
    std::string head;
    for (char byte = 0; SSL_read(session.get(), &byte, 1) == 1;) {
      head += byte;
      if (head.ends_with("\r\n\r\n")) {
        const auto reply = handler_(std::exchange(head, {}));
        const std::string answer =
            fmt::format("HTTP/1.1 {} Test\r\n{}Content-Length: {}\r\n\r\n{}", reply.status,
                        reply.headers, reply.body.size(), reply.body);
        SSL_write(session.get(), answer.data(), static_cast<int>(answer.size()));
      }
    }
  }

  const http_client::LoopbackServer::Handler handler_;
  const Owned<SSL_CTX> tls_{SSL_CTX_new(TLS_server_method()), SSL_CTX_free};
  asio::io_context context_;
  asio::ip::tcp::acceptor listener_{context_, {asio::ip::address_v4::loopback(), 0}};
  std::atomic<int> connections_{0};
  std::thread thread_;
};

}  // namespace quorate::gitlab
