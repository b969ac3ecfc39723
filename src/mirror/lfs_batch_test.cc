#include "mirror/lfs_batch.h"

#include <gtest/gtest.h>

namespace quorate::mirror {
namespace {

Result<LfsActions> ParseOneObject(std::string_view operation, const std::string& members) {
  const Sha256Digest id = Sha256("file");
  const std::string body = R"({"objects":[{"oid":")" + id.ToHex() + "\"," + members + "}]}";
  return QUORATE_TRY(ParseBatchAnswer(body, operation, {{id, 4}})).at(id);
}

TEST(LfsBatchTest, ReadsLinksAndTheirHeaders) {
  const auto actions = ParseOneObject("upload", R"("actions":{"verify":{"href":"v"},
      "upload":{"href":"u","header":{"Authorization":"A","Transfer-Encoding":"chunked"}}})");
  ASSERT_TRUE(actions);
  EXPECT_EQ(actions->transfer.url, "u");
  EXPECT_EQ(actions->transfer.headers, std::vector<std::string>{"authorization: A"});
  EXPECT_EQ(actions->verify.url, "v");
}

TEST(LfsBatchTest, OnlyAMissingFileAndAStoredOneNeedNoTransfer) {
  EXPECT_EQ(ParseOneObject("download", R"("error":{"code":404})")->transfer.url, "");
  EXPECT_EQ(ParseOneObject("upload", R"("size":4)")->transfer.url, "");
  EXPECT_EQ(ParseOneObject("download", R"("error":{"code":403})")->refusal, 403);
  EXPECT_FALSE(ParseOneObject("download", R"("error":{"code":429})"));
  EXPECT_FALSE(ParseOneObject("download", R"("size":4)"));
  EXPECT_FALSE(ParseOneObject("upload", R"("error":{"code":404})"));
}

TEST(LfsBatchTest, RefusesMalformedAnswers) {
  for (const char* body : {"", "<html>", "[]", R"({"objects":7})", R"({"objects":[{"oid":7}]})"}) {
    EXPECT_FALSE(ParseBatchAnswer(body, "upload", {{Sha256("file"), 4}})) << body;
  }
  EXPECT_FALSE(ParseLfsLink(R"({"href":"u","header":{"A":"b\r\nC: d"}})"));
}

}  // namespace

}  // namespace quorate::mirror
