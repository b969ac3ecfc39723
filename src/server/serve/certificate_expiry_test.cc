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

TEST(CertificateExpiryTest, WarnsTwoWeeksAheadAndUntilTheRenewal) {
  env::ManualEnv clock;
  env::RecordingLogger logger;
  env::PrometheusMetrics metrics;
  CertificateExpiry expiry(clock, logger, metrics);
  const std::chrono::sys_seconds now(std::chrono::floor<std::chrono::seconds>(clock.WallUnix()));
  expiry.Set("https", now + std::chrono::days(15));
  EXPECT_THAT(expiry.Warnings(), ElementsAre());
  EXPECT_THAT(metrics.Render(),
              HasSubstr(R"(quorate_certificate_expiry_timestamp_seconds{use="https"})"));

  clock.Pass(std::chrono::days(2));
  EXPECT_THAT(expiry.Warnings(), ElementsAre(HasSubstr("HTTPS that expires at")));
  clock.Pass(std::chrono::days(14));
  EXPECT_THAT(expiry.Warnings(), ElementsAre(HasSubstr("HTTPS that expired at")));
  expiry.Set("https", now + std::chrono::days(90));
  EXPECT_THAT(expiry.Warnings(), ElementsAre());
}

}  // namespace

}  // namespace quorate::server
