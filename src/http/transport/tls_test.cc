// HTTPS, and the Unix socket of the administrator.
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <fstream>
#include <string>

#include "http/testing/server_world.h"
#include "net/asio.h"
#include "peer/certificates.h"
#include "peer/make_certificates.h"

namespace quorate::http {
namespace {

constexpr std::chrono::hours kDay{24};

// Sends a request to a connected socket or TLS stream, and returns the whole answer.
template <class Connected>
std::string Ask(Connected& stream, const std::string& method, const std::string& target) {
  const std::string request =
      method + " " + target + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";
  asio::write(stream, asio::buffer(request));
  std::string answer;
  error_code end;
  asio::read(stream, asio::dynamic_buffer(answer), end);
  EXPECT_EQ(end, asio::error::eof) << "the end of an answer must not look like an attack: " << end;
  return answer;
}

class TlsTest : public ServerTest {
 protected:
  TlsTest() {
    options_.certificate = folder_.path() + "/server.crt";
    options_.key = folder_.path() + "/server.key";
    options_.socket = folder_.path() + "/socket";
    fingerprint_ = WriteCertificate();
    StartServer();
  }

  // Returns its fingerprint.
  std::string WriteCertificate() {
    const peer::KeyPair pair = peer::MakeNodeCertificate(authority_, "localhost", kDay).value();
    std::ofstream(options_.certificate) << pair.certificate;
    std::ofstream(options_.key) << pair.key;
    peer::Certificates loaded({.ca = "", .cert = options_.certificate, .key = options_.key},
                              files_);
    QUORATE_CHECK(loaded.Load().has_value());
    return loaded.fingerprint();
  }

  struct Secured {
    std::string fingerprint;  // Of the server's certificate.
    std::string answer;
  };
  Secured AskSecurely(const std::string& target) {
    asio::io_context context;
    asio::ssl::context tls(asio::ssl::context::tls_client);
    asio::ssl::stream<asio::ip::tcp::socket> stream(context, tls);
    stream.next_layer().connect({asio::ip::make_address("127.0.0.1"), server_->port()});
    stream.handshake(asio::ssl::stream_base::client);
    const X509* const certificate = SSL_get0_peer_certificate(stream.native_handle());
    return {.fingerprint = peer::FingerprintOf(certificate), .answer = Ask(stream, "GET", target)};
  }

  const peer::KeyPair authority_ = peer::MakeAuthority("test", kDay).value();
  std::string fingerprint_;
};

TEST_F(TlsTest, SpeaksHttps) {
  const Secured answer = AskSecurely("/readyz");
  EXPECT_EQ(answer.fingerprint, fingerprint_);
  EXPECT_EQ(Status(answer.answer), "200");
}

TEST_F(TlsTest, AClientWithoutTlsIsToldTheScheme) {
  const std::string answer = Request("GET", "/readyz");
  EXPECT_EQ(Status(answer), "400");
  EXPECT_NE(answer.find("https://"), std::string::npos) << answer;
}

TEST_F(TlsTest, ANewCertificateIsUsedWithoutARestart) {
  const std::string renewed = WriteCertificate();
  server_->ReadCertificate();
  std::string seen;
  for (int i = 0; i < 10'000 && seen != renewed; ++i) {
    seen = AskSecurely("/livez").fingerprint;
  }
  EXPECT_EQ(seen, renewed);

  std::ofstream(options_.key) << "no key";
  server_->ReadCertificate();
  EXPECT_EQ(AskSecurely("/livez").fingerprint, renewed) << "the former one stays in use";
}

TEST_F(TlsTest, RootNeedsNoTokenOnTheSocket) {
  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").CreateUser(
      {.name = "ann", .administrator = true, .token = "laptop"}));
  asio::io_context context;
  asio::local::stream_protocol::socket socket(context);
  socket.connect(asio::local::stream_protocol::endpoint(options_.socket));
  EXPECT_EQ(Status(Ask(socket, "GET", "/api/v1/users")), "200");
  EXPECT_EQ(Status(AskSecurely("/api/v1/users").answer), "401");
}

}  // namespace
}  // namespace quorate::http
