#include "service/fetch/output_check.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "git/protocol/pkt_line.h"
#include "git/testing/pack_builder.h"

namespace quorate::service {
namespace {

constexpr git::ObjectFormat kCheckedFormat = git::ObjectFormat::kSha1;

std::string InBand(git::Band band, std::string_view bytes) {
  std::string packets;
  git::AppendSideband(packets, band, bytes, 20);
  return packets;
}

bool PassesInPieces(std::string_view output, std::size_t piece) {
  OutputCheck check(kCheckedFormat);
  for (; !output.empty(); output.remove_prefix(std::min(piece, output.size()))) {
    if (!check.Update(output.substr(0, piece))) {
      return false;
    }
  }
  return true;
}

TEST(OutputCheckTest, FindsAFlippedBitInEachFramingWhereverTheOutputIsCut) {
  const std::string pack = git::MakeSmallPush(kCheckedFormat, "PACK in a file").pack;
  std::string rotten = pack;
  rotten[30] ^= 1;
  const auto framings = [](const std::string& bytes) {
    const std::string banded = InBand(git::Band::kData, bytes);
    return std::vector<std::string>{
        "0008NAK\n" + bytes, "0008NAK\n" + banded + "0000",
        "000dpackfile\n" + InBand(git::Band::kProgress, "Packing") + "0005\x01" + banded,
        InBand(git::Band::kData, "packfile\n") + banded};
  };
  for (const std::size_t piece : {1U, 3U, 7U, 1000U}) {
    for (const std::string& output : framings(pack)) {
      EXPECT_TRUE(PassesInPieces(output, piece)) << piece;
      EXPECT_TRUE(PassesInPieces(output.substr(0, output.size() / 2), piece)) << piece;
    }
    for (const std::string& output : framings(rotten)) {
      EXPECT_FALSE(PassesInPieces(output, piece)) << piece;
    }
  }
}

TEST(OutputCheckTest, KeepsTheEndOfTheMessagesAndTakesAnArchiveForNoPack) {
  OutputCheck check(std::nullopt);
  EXPECT_TRUE(
      check.Update("0008ACK\n0000" + InBand(git::Band::kData, "PK and more than a header")));
  EXPECT_TRUE(check.Update(InBand(git::Band::kProgress, std::string(10'000, '.')) +
                           InBand(git::Band::kError, "died")));
  EXPECT_TRUE(check.messages().ends_with(".died"));
  EXPECT_LT(check.messages().size(), 5000U);
}

}  // namespace
}  // namespace quorate::service
