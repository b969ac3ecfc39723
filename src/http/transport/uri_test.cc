#include "http/transport/uri.h"

#include <gtest/gtest.h>

namespace quorate::http {
namespace {

TEST(Uri, QueryValuesAreFoundByTheirWholeName) {
  constexpr std::string_view kQuery = "reference=x&ref=refs%2Fheads%2Fmain&limit=5&ref=second&bare";

  EXPECT_EQ(FindQueryValue(kQuery, "ref"), "refs/heads/main");
  EXPECT_EQ(FindQueryValue(kQuery, "limit"), "5");
  EXPECT_EQ(FindQueryValue(kQuery, "bare"), std::nullopt);
  EXPECT_EQ(FindQueryValue("", "ref"), std::nullopt);
}

TEST(Uri, MediaTypesAreComparedWithoutCaseAndParameters) {
  EXPECT_EQ(MediaType("Application/JSON ; charset=utf-8"), "application/json");
  EXPECT_EQ(MediaType(""), "");
}

TEST(UriTest, AnAbsoluteTargetIsReducedToItsPath) {
  EXPECT_EQ(OriginForm("/a?b"), "/a?b");
  EXPECT_EQ(OriginForm("http://host:80/a/b?c=http://x/"), "/a/b?c=http://x/");
  EXPECT_EQ(OriginForm("HTTPS://user@[::1]/a"), "/a");
  EXPECT_EQ(OriginForm("http://host"), "/");
  EXPECT_EQ(OriginForm("http://host?a"), "/");
  for (const std::string_view target :
       {"", "*", "a", "host:80", "ftp://host/a", "http:/a", "http:///a", "http://", "://a/b"}) {
    EXPECT_EQ(OriginForm(target), std::nullopt) << target;
  }
}

TEST(UriTest, GzipIsAcceptedUnlessItsWeightIsZero) {
  for (const char* codings : {"gzip", "deflate, GZIP, br", "gzip;q=0.5", "br;q=0,gzip ; q=1"}) {
    EXPECT_TRUE(AcceptsGzip(codings)) << codings;
  }
  for (const char* codings :
       {"", "identity", "gzip;q=0", "gzip; q=0.000, br;q=1", "gzipped", " ,"}) {
    EXPECT_FALSE(AcceptsGzip(codings)) << codings;
  }
}

TEST(UriTest, ADocumentIsWantedOnlyIfLinesAreRuledOut) {
  for (const char* accept : {"application/json", "Application/JSON; charset=UTF-8",
                             "text/plain, application/json;q=0.5", "application/json, */*;q=0"}) {
    EXPECT_TRUE(WantsJsonDocument(accept)) << accept;
  }
  for (const char* accept :
       {"", "*/*", "application/json;q=0", "application/json, text/plain, */*",
        "application/json, application/*", "application/x-ndjson, application/json"}) {
    EXPECT_FALSE(WantsJsonDocument(accept)) << accept;
  }
}

}  // namespace
}  // namespace quorate::http
