#include "git/protocol/fetch_arguments.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "git/protocol/pkt_line.h"

namespace quorate::git {
namespace {

const std::string kA(40, 'a');
const std::string kB(40, 'b');

std::string Packets(const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) {
    AppendPacket(out, line);
  }
  return out;
}

std::string Show(std::string_view bytes, ObjectFormat format = ObjectFormat::kSha1) {
  const std::optional<FetchArguments> arguments = ParseFetchArguments(format, bytes);
  if (!arguments) {
    return "for git";
  }
  std::string shown;
  for (const ObjectId& id : arguments->wants) {
    shown += "want " + id.ToHex().substr(0, 1) + " ";
  }
  for (const ObjectId& id : arguments->haves) {
    shown += "have " + id.ToHex().substr(0, 1) + " ";
  }
  shown += arguments->done ? "done " : "";
  shown += arguments->no_progress ? "quiet " : "";
  shown += arguments->include_tag ? "tags " : "";
  return shown;
}

TEST(FetchArgumentsTest, WhatAnOrdinaryFetchSaysIsUnderstoodInAnyOrder) {
  EXPECT_EQ(Show(Packets({"thin-pack", "no-progress", "include-tag", "ofs-delta",
                          "want " + kA + "\n", "want " + kB + "\n", "have " + kB + "\n"}) +
                 "0000"),
            "want a want b have b quiet tags ");
  EXPECT_EQ(Show(Packets({"done\n", "have " + kA, "have " + kA, "want " + kB}) + "0000"),
            "want b have a have a done ");
  EXPECT_EQ(Show("0000"), "");
}

TEST(FetchArgumentsTest, WhatAsksForMoreIsForGit) {
  for (const char* more :
       {"sideband-all", "wait-for-done", "deepen 0", "deepen 010", "deepen 2147483648", "deepen -1",
        "deepen 1 ", "deepen-since 1", "deepen-not refs/heads/main", "filter tree:1",
        "filter blob:limit=1k", "filter blob:limit=010", "want-ref refs/heads/main",
        "packfile-uris https", "hello", "", "done ", "Done"}) {
    EXPECT_EQ(Show(Packets({"want " + kA, more, "done"}) + "0000"), "for git") << more;
  }
  EXPECT_EQ(Show(Packets({"filter blob:none", "filter blob:none"}) + "0000"), "for git");
}

TEST(FetchArgumentsTest, WhatIsMalformedIsForGit) {
  const std::string whole = Packets({"want " + kA, "done"}) + "0000";
  ASSERT_EQ(Show(whole), "want a done ");
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_EQ(Show(whole.substr(0, size)), "for git") << size;
  }
  EXPECT_EQ(Show(whole + "0000"), "for git");
  EXPECT_EQ(Show(Packets({"want " + kA}) + "0001" + Packets({"done"}) + "0000"), "for git");
  for (const std::string& want : {"want " + kA + "a", "want " + kA + " ", "want  " + kA,
                                  "want " + std::string(40, 'g'), std::string("want ")}) {
    EXPECT_EQ(Show(Packets({want, "done"}) + "0000"), "for git") << want;
  }
}

TEST(FetchArgumentsTest, IdsHaveTheLengthOfTheFormat) {
  const std::string body = Packets({"want " + std::string(64, 'c'), "done"}) + "0000";

  EXPECT_EQ(Show(body), "for git");
  EXPECT_EQ(Show(body, ObjectFormat::kSha256), "want c done ");
}

TEST(FetchArgumentsTest, BothVersionsDescribeAShallowFetch) {
  const std::string needs = Packets({"shallow " + kB, "deepen 20", "filter blob:none"});
  const std::string v0 =
      Packets({"want " + kA + " thin-pack side-band filter multi_ack agent=x\n"}) + needs + "0000";
  const std::string v2 = Packets({"want " + kA, "thin-pack"}) + needs + "0000";

  for (const auto& parsed :
       {ParseV0Fetch(ObjectFormat::kSha1, v0), ParseFetchArguments(ObjectFormat::kSha1, v2)}) {
    ASSERT_TRUE(parsed);
    EXPECT_EQ(parsed->shallows.at(0).ToHex(), kB);
    EXPECT_EQ(parsed->depth, 20U);
    EXPECT_TRUE(parsed->filter == FetchFilter::kBlobs && parsed->thin && !parsed->offset_deltas);
    EXPECT_EQ(parsed->band_bytes, parsed->v0 ? kSmallSidebandBytesMax : kSidebandBytesMax);
  }
}

TEST(FetchArgumentsTest, AnOldRequestEndsAfterItsWantsItsHavesOrDone) {
  const auto parse = [](const std::string& bytes) {
    return ParseV0Fetch(ObjectFormat::kSha1, bytes);
  };
  const std::string wants = Packets({"want " + kA}) + "0000";
  const std::string have = Packets({"have " + kB});

  EXPECT_FALSE(parse(wants).value().v0->negotiates);
  EXPECT_FALSE(parse(wants + have + "0000").value().done);
  EXPECT_TRUE(parse(wants + have + Packets({"done"})).value().done);
  for (const std::string& other : {wants + have, wants + "00", wants + have + "0000" + have,
                                   Packets({"want " + kA}), Packets({"want " + kA + "a"}) + "0000",

                                   Packets({"want " + kA, "filter blob:none"}) + "0000"}) {
    EXPECT_FALSE(parse(other)) << other;
  }
}

}  // namespace
}  // namespace quorate::git
