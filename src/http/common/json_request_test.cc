#include "http/common/json_request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace quorate::http {
namespace {

std::string RefusalOf(const std::string& body) {
  const Result<JsonRequest> request = JsonRequest::ParseAny(body);
  return request ? "" : request.error().message();
}

TEST(JsonRequestTest, DepthAndMembersAreBounded) {
  const std::string deep = std::string(500'000, '[') + std::string(500'000, ']');
  EXPECT_THAT(RefusalOf(R"({"a":)" + deep + R"(,"b":1,"c":2})"), testing::HasSubstr("16 levels"));
  std::string wide = R"({"0":0)";
  for (int i = 1; i < 1000; ++i) {
    wide.append(",\"").append(std::to_string(i)).append("\":0");
  }
  EXPECT_EQ(RefusalOf(wide + "}"), "");
  EXPECT_THAT(RefusalOf(wide + R"(,"more":0})"), testing::HasSubstr("1000 members"));
}

TEST(JsonRequestTest, ValuesAreBounded) {
  std::string many = R"({"a":[0)";
  for (int i = 0; i < 40'000; ++i) {
    many += ",0";
  }
  EXPECT_THAT(RefusalOf(many + "]}"), testing::HasSubstr("32768 values"));
}

TEST(JsonRequestTest, NamesTheMemberThatIsWrong) {
  const JsonRequest request =
      JsonRequest::Parse(R"({"n":-1,"list":["a",1]})", {"n", "list"}).value();
  EXPECT_EQ(request.Count("n").error().message(), "\"n\" must be a whole number, 0 or more");
  EXPECT_EQ(request.Texts("list").error().message(), "\"list\" must be an array of strings");
  EXPECT_EQ(request.RequiredText("name").error().message(), "\"name\" is missing");
}

TEST(JsonRequestTest, ASyntaxErrorHasItsPlace) {
  EXPECT_EQ(JsonRequest::ParseAny("{\"a\": 1,\n  }").error().message(),
            "the body must be a JSON object: it has a syntax error at line 2, column 3");
  EXPECT_EQ(JsonRequest::ParseAny("{").error().message(),
            "the body must be a JSON object: it ends too early at line 1, column 2");
}

}  // namespace
}  // namespace quorate::http
