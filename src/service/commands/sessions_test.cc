// Which user a person gets after a change of the client id.
#include "service/commands/sessions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

using ::testing::HasSubstr;

class SignInTest : public ServiceTest {
 protected:
  // Returns the user, or the refusal.
  std::string SignIn(const std::string& client, const std::string& subject, const std::string& name,
                     access::Adoption adoption = access::Adoption::kAny) {
    const access::Person person{.issuer = "https://id.example",
                                .subject = subject,
                                .client_id = client,
                                .name = name,
                                .adoption = adoption};
    const Result<NewSession> session = SignInPerson(services(), person, std::chrono::hours(1));
    return session ? session->user : session.error().message();
  }
};

TEST_F(SignInTest, ANewClientAllowsOneAdoption) {
  ASSERT_EQ(SignIn("old", "1", "cem"), "cem");
  EXPECT_THAT(SignIn("old", "2", "cem"), HasSubstr("another person"));
  EXPECT_THAT(SignIn("new", "2", "cem", access::Adoption::kNone), HasSubstr("adopt_users"));
  EXPECT_EQ(SignIn("new", "2", "cem"), "cem");
  EXPECT_THAT(SignIn("new", "3", "cem"), HasSubstr("another person"));
}

TEST_F(SignInTest, ASubjectThatOutlastsItsClientKeepsItsUser) {
  ASSERT_EQ(SignIn("old", "1", "cem"), "cem");
  EXPECT_EQ(SignIn("new", "1", "married", access::Adoption::kNone), "cem");
  EXPECT_THAT(SignIn("new", "2", "cem"), HasSubstr("another person"));
}

TEST_F(SignInTest, OneSignInRecordsTheClientOfEarlierUsers) {
  ASSERT_EQ(SignIn("", "1", "cem"), "cem");
  ASSERT_EQ(SignIn("", "2", "dee"), "dee");
  EXPECT_THAT(SignIn("old", "3", "dee"), HasSubstr("another person"));
  EXPECT_EQ(SignIn("old", "1", "cem"), "cem");
  EXPECT_THAT(SignIn("old", "3", "dee"), HasSubstr("another person"));
  EXPECT_EQ(SignIn("new", "3", "dee"), "dee");
}

}  // namespace
}  // namespace quorate::service
