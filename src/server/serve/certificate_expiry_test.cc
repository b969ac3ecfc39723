#include "server/serve/certificate_expiry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/posix/prometheus_metrics.h"
#include "env/testing/loggers.h"
#include "env/testing/manual_env.h"

namespace quorate::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class CertificateExpiryTest : public ::testing::Test {
 protected:
  void UseFreshOne(std::chrono::seconds lifetime) {
    const std::chrono::sys_seconds now(std::chrono::floor<std::chrono::seconds>(clock_.WallUnix()));
    events_.on_use({.begin = now, .expiry = now + lifetime});
  }
  std::vector<std::string> TextsOf(const std::string& code) const {
    std::vector<std::string> texts;
    for (const cluster::Condition& one : expiry_.FindConditions()) {
      EXPECT_EQ(one.code, code);
      texts.push_back(one.text);
    }
    return texts;
  }

  env::ManualEnv clock_;
  env::RecordingLogger logger_;
  env::PrometheusMetrics metrics_;
  CertificateExpiry expiry_{clock_, logger_, metrics_};
  const peer::CertificateEvents events_ = expiry_.EventsFor("https");
};

TEST_F(CertificateExpiryTest, WarnsTwoWeeksAheadAndUntilTheRenewal) {
  UseFreshOne(std::chrono::days(90));
  clock_.Pass(std::chrono::days(75));
  EXPECT_THAT(TextsOf("certificate_expiring"), ElementsAre());
  EXPECT_THAT(metrics_.Render(),
              HasSubstr(R"(quorate_certificate_expiry_timestamp_seconds{use="https"})"));

  clock_.Pass(std::chrono::days(2));
  EXPECT_THAT(TextsOf("certificate_expiring"), ElementsAre(HasSubstr("HTTPS that expires at")));
  clock_.Pass(std::chrono::days(14));
  EXPECT_THAT(TextsOf("certificate_expiring"), ElementsAre(HasSubstr("HTTPS that expired at")));
  UseFreshOne(std::chrono::days(90));
  EXPECT_THAT(TextsOf("certificate_expiring"), ElementsAre());
}

TEST_F(CertificateExpiryTest, WarnsInTheLastQuarterOfAShortLifetime) {
  UseFreshOne(std::chrono::hours(24));
  clock_.Pass(std::chrono::hours(17));
  EXPECT_THAT(TextsOf("certificate_expiring"), ElementsAre());
  clock_.Pass(std::chrono::hours(2));
  EXPECT_THAT(TextsOf("certificate_expiring"), ElementsAre(HasSubstr("replace its files")));
}

TEST_F(CertificateExpiryTest, ReportsARefusalUntilItEnds) {
  const std::string gauge = R"(quorate_certificate_refused{use="https"} )";
  UseFreshOne(std::chrono::days(90));
  EXPECT_THAT(metrics_.Render(), HasSubstr(gauge + "0"));
  events_.on_refusal("no key");
  EXPECT_THAT(TextsOf("certificate_refused"),
              ElementsAre(HasSubstr("certificate for HTTPS: no key")));
  EXPECT_THAT(metrics_.Render(), HasSubstr(gauge + "1"));
  events_.on_refusal("");
  EXPECT_THAT(TextsOf("certificate_refused"), ElementsAre());
  EXPECT_THAT(metrics_.Render(), HasSubstr(gauge + "0"));
}

}  // namespace
}  // namespace quorate::server
