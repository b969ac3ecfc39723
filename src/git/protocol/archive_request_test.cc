#include "git/protocol/archive_request.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quorate::git {
namespace {

std::string RequestOf(const std::vector<std::string>& words) {
  std::string request;
  for (const std::string& word : words) {
    request += fmt::format("{:04x}argument {}\n", word.size() + 14, word);
  }
  return request + "0000";
}

TEST(ArchiveRequestTest, TakesTheUsualOptions) {
  EXPECT_TRUE(CheckArchiveRequest(
      RequestOf({"--format=zip", "-9", "--prefix", "a/", "main", "--", "file"})));
}

TEST(ArchiveRequestTest, RefusesOptionsThatNameFilesOrPrograms) {
  for (const char* option : {"--add-file=/etc/passwd", "--add-f=x", "--output=x", "-ox", "--exec=x",
                             "--remote=x", "-vo"}) {
    EXPECT_FALSE(CheckArchiveRequest(RequestOf({option, "main"}))) << option;
    EXPECT_FALSE(CheckArchiveRequest(RequestOf({"--prefix", "--", option}))) << option;
  }
}

TEST(ArchiveRequestTest, RefusesMalformedRequests) {
  for (const std::string& request :
       {std::string(), std::string("0009want\n0000"), RequestOf({"main"}) + "0000"}) {
    EXPECT_FALSE(CheckArchiveRequest(request)) << request;
  }
}

}  // namespace

}  // namespace quorate::git
