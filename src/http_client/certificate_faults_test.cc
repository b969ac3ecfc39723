#include "http_client/certificate_faults.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>

namespace quorate::http_client {
namespace {

void ExpectRemedy(const char* remedy, std::initializer_list<const char*> messages) {
  for (const char* message : messages) {
    EXPECT_THAT(WithCertificateRemedy(message, "trust it"),
                ::testing::AllOf(::testing::StartsWith(message), ::testing::HasSubstr(remedy)));
  }
}

TEST(CertificateFaultsTest, EachFaultHasItsRemedyWithEveryLibrary) {
  ExpectRemedy("authority is unknown: trust it",
               {"SSL certificate problem: unable to get local issuer certificate",
                "SSL certificate problem: self-signed certificate in certificate chain",
                "server certificate verification failed. CAfile: none CRLfile: none",
                "x509: certificate signed by unknown authority"});
  ExpectRemedy("for another name",
               {"SSL: no alternative certificate subject name matches target host name 'a'",
                "SSL: certificate subject name (b) does not match target host name 'a'",
                "x509: certificate is valid for b, not a"});
  ExpectRemedy("renew", {"SSL certificate problem: certificate has expired",
                         "SSL certificate problem: certificate is not yet valid",
                         "x509: certificate has expired or is not yet valid"});
}

TEST(CertificateFaultsTest, OtherMessagesStayAsTheyAre) {
  for (const char* message : {"", "Connection refused", "error setting certificate file: ca.crt"}) {
    EXPECT_EQ(WithCertificateRemedy(message, "trust it"), message);
  }
}

}  // namespace
}  // namespace quorate::http_client
