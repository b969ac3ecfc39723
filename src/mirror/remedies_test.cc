#include "mirror/remedies.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::mirror {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

TEST(RemediesTest, FollowsOnlyARedirectThatAddsTheSuffix) {
  for (const char* const url : {"https://old.test/a", "https://old.test/a/"}) {
    EXPECT_EQ(UrlToFollow(url, "https://OLD.test:443/a.git/info/refs?service=x"),
              "https://old.test/a.git");
    for (const char* const other :
         {"", "http://old.test/a.git/info/refs", "https://old.test:8/a.git/info/refs",
          "https://new.test/a.git/info/refs", "https://old.test/b.git/info/refs",
          "https://old.test/A.git/info/refs", "https://old.test/a.git"}) {
      EXPECT_EQ(UrlToFollow(url, other), "") << other;
    }
  }
}

TEST(RemediesTest, FollowsWhateverTheEncodingOfThePath) {
  EXPECT_EQ(UrlToFollow("https://old.test/B%C3%BC", "https://old.test/B%c3%bc.git/info/refs"),
            "https://old.test/B%C3%BC.git");
  EXPECT_EQ(UrlToFollow("https://old.test/%7Eann/./a", "https://old.test/~ann/a.git/info/refs"),
            "https://old.test/%7Eann/./a.git");
}

TEST(RemediesTest, AsksAMemberForTheCredentialAgain) {
  const access::Mirror mirror{.name = "old", .url = "https://old.test/a", .credential = "ann:word"};
  EXPECT_THAT(DescribeRedirect(301, "https://old.test/b/info/refs", mirror),
              EndsWith(R"(set "url": "https://old.test/b" and "credential")"));
}

TEST(RemediesTest, NamesAnotherRedirectAsTextAndWithoutSecrets) {
  access::Mirror mirror{.name = "old", .url = "https://old.test/a", .credential = "ann:word"};
  mirror.calls_any_host = true;
  const auto text = [&mirror](const std::string& location) {
    return DescribeRedirect(301, location, mirror);
  };
  EXPECT_THAT(text("https://old.test/$(b)/info/refs"),
              EndsWith(R"x(set "url": "https://old.test/$(b)")x"));
  EXPECT_THAT(text("https://bob:s3cret@new.test/a/info/refs?token=s3cret"),
              EndsWith(R"(set "url": "https://new.test/a" and "credential")"));
  EXPECT_THAT(text("https://sso.test/login?state=s3cret"),
              HasSubstr("https://sso.test/login (HTTP 301), which is no repository"));
  for (const char* const location : {"https://bob:s3cret@new.test/a/info/refs#s3cret",
                                     "file:///s3cret/info/refs", "ssh://s3cret/info/refs"}) {
    EXPECT_THAT(text(location), Not(HasSubstr("s3cret")));
  }
}

}  // namespace
}  // namespace quorate::mirror
