#include "archive/format/server_records.h"

#include <gtest/gtest.h>

#include "access/records.h"
#include "archive/storage/folder.h"
#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::archive {
namespace {

class ServerRecordsTest : public ::testing::Test {
 protected:
  ManifestFileName Write(std::uint64_t lsn, std::int64_t time, const ServerRecords* before,
                         const ServerRecords& records) {
    const ManifestFile file{
        .changes = Difference(before == nullptr ? ServerRecords() : *before, records),
        .follows = {.name = last_.ToString(), .digest = last_.digest}};
    last_ =
        WriteManifestFile(
            archive_,
            {.unix_micros = time, .lsn = Lsn{lsn}, .all = before == nullptr, .timeline = timeline_},
            file)
            .value();
    return last_;
  }
  Result<ServerState> LoadState(std::int64_t until) {
    return LoadServerState(archive_, ListManifestFiles(archive_).value(), until);
  }
  ServerRecords Load(std::int64_t until) { return LoadState(until).value().records; }

  std::uint32_t timeline_ = 1;
  ManifestFileName last_;
  env::TemporaryFolder place_;
  env::PosixFileSystem files_;
  ArchiveFiles archive_{std::make_unique<Folder>(place_.path(), files_, "1")};
};

TEST_F(ServerRecordsTest, PackedKeysGiveTheSameFileAsAMap) {
  ServerRecords records = {{"rules/a", "-"}, {"user/", ""}};
  for (std::size_t i = 0; i < 1000; ++i) {  // Readers get it in several pieces.
    records[std::to_string(i)] = std::string(2 * i, static_cast<char>(i));
  }
  const auto packed = std::make_shared<PackedRecords>();
  for (const auto& [key, value] : records) {
    packed->Add(key, value);
  }
  const auto write = [this](const ManifestFile& file) {
    return WriteManifestFile(archive_, {.all = true}, file).value();
  };
  const ManifestFileName name = write({.packed = packed});
  const std::string bytes = archive_.Read(name.path()).value();

  EXPECT_TRUE(Unseal(bytes) && bytes.starts_with("quorate server 4\n"));
  EXPECT_EQ(name.digest, DigestOfFile(bytes));
  EXPECT_TRUE(Load(kLatest) == records && packed->Unpack() == records);
  EXPECT_EQ(write({.changes = Difference({}, records)}).digest, name.digest);
}

TEST_F(ServerRecordsTest, OnlyAWebhookWithAnEpochNeedsTheNumberFive) {
  for (const auto& [epoch, line] :
       {std::pair(0U, "quorate server 4\n"), std::pair(1U, "quorate server 5\n")}) {
    const std::string value = access::Encode(access::Webhook{.epoch = epoch});
    const auto packed = std::make_shared<PackedRecords>();
    packed->Add("webhook/ci", value);
    for (const ManifestFile& file :
         {ManifestFile{.packed = packed}, ManifestFile{.changes = {{"webhook/ci", value}}}}) {
      const ManifestFileName name = WriteManifestFile(archive_, {.all = true}, file).value();
      EXPECT_TRUE(archive_.Read(name.path()).value().starts_with(line)) << line;
    }
  }
}

TEST_F(ServerRecordsTest, FilesOfFormatOneAreReadAndContinued) {
  ASSERT_TRUE(
      archive_.Write("server/00001799180024875969-00000000000000000006.all", R"(quorate server 1
end 77ac6f42bb3b4396b32d3f97d02e85c00309639d4cfa6921a4718ef0e7773e1c
)"));
  ASSERT_TRUE(
      archive_.Write("server/00001799180026899689-00000000000000000011.changes", R"(quorate server 1
set repository/a %01%02%01%00%00%00%00%00%00%00%02refs/heads/main
end 1ed24426e0064fbef59c3463952785640fbf04848e295bf6ed08f1966b44e838
)"));
  last_ = ListManifestFiles(archive_)->back();
  EXPECT_FALSE(ReadManifestFile(archive_, last_)->is_manifest);
  const ManifestFileName next = Write(12, last_.unix_micros + 10, nullptr, {{"user/ann", ""}});

  EXPECT_TRUE(Load(0).empty());
  EXPECT_TRUE(Load(next.unix_micros - 1).contains("repository/a"));
  EXPECT_EQ(Load(kLatest), (ServerRecords{{"user/ann", ""}}));
  EXPECT_TRUE(LoadState(kLatest)->damage.empty());
}

TEST_F(ServerRecordsTest, AFilterKeepsNoFormerValue) {
  const ServerRecords first = {{"a", "wanted"}, {"b", "wanted"}, {"c", "other"}};
  Write(5, 100, nullptr, first);
  Write(6, 200, &first, {{"a", "wanted"}, {"b", "other"}, {"c", "other"}});
  const auto keeps = [](std::string_view, std::string_view value) { return value == "wanted"; };
  EXPECT_EQ(LoadServerState(archive_, ListManifestFiles(archive_).value(), kLatest, kLatest, keeps)
                ->records,
            (ServerRecords{{"a", "wanted"}}));
}

TEST_F(ServerRecordsTest, EachMomentHasWhatWasThereThen) {
  const ServerRecords first = {{"user/ann", "1"}, {"user/bob", ""}};
  const ServerRecords second = {{"user/ann", "2"}, {"user/c d%", std::string("\0\n", 2)}};
  EXPECT_EQ(LoadState(1000).error().code(), Code::kNotFound);
  Write(5, 100, nullptr, first);
  Write(7, 200, &first, second);

  EXPECT_EQ(Load(199), first);
  EXPECT_EQ(Load(200), second);
  EXPECT_EQ(Load(1), first) << "the archive began later";
}

// The clock of the first leader was ahead.
TEST_F(ServerRecordsTest, TheEntriesDecideWhatIsNewer) {
  const ServerRecords old = {{"user/gone", ""}};
  Write(5, 100, nullptr, {});
  Write(7, 500, nullptr, old);
  Write(9, 300, nullptr, {{"user/new", ""}});

  EXPECT_EQ(Load(1000), (ServerRecords{{"user/new", ""}}));
  EXPECT_EQ(Load(400), ServerRecords());
}

TEST_F(ServerRecordsTest, AFileMayFollowOneOfItsEntryThatIsDatedLater) {
  const ServerRecords records = {{"user/ann", ""}};
  Write(5, 100, nullptr, records);
  Write(5, 900, &records, records);
  Write(5, 200, &records, records);
  Write(6, 300, &records, {});

  EXPECT_TRUE(LoadState(kLatest)->damage.empty());
}

TEST_F(ServerRecordsTest, TheRecentFilesBeginWithAllKeysAndEndWithTheNewest) {
  constexpr std::int64_t kDay = std::chrono::microseconds(std::chrono::days(1)).count();
  const auto list = [this](std::int64_t day) {
    std::vector<std::uint64_t> entries;
    const std::vector<ManifestFileName> names =
        ListRecentManifestFiles(archive_, day * kDay).value();
    std::ranges::transform(names, std::back_inserter(entries),
                           [](const ManifestFileName& name) { return name.lsn.value; });
    return entries;
  };
  using Entries = std::vector<std::uint64_t>;
  const ServerRecords none;
  Write(1, 1000 * kDay, nullptr, none);
  Write(2, 1095 * kDay, nullptr, none);
  Write(3, 1100 * kDay, &none, none);
  EXPECT_EQ(list(1100), (Entries{2, 3}));
  Write(4, 1101 * kDay, nullptr, none);
  EXPECT_EQ(list(1102), (Entries{4}));

  ASSERT_TRUE(WriteSetBack(archive_, Write(5, 1050 * kDay, nullptr, none)));
  Write(6, 1051 * kDay, &none, none);
  EXPECT_EQ(list(1102), (Entries{2, 3, 4, 5, 6}));
  Write(7, 1102 * kDay, nullptr, none);
  EXPECT_EQ(list(1102), (Entries{4, 7}));
}

TEST_F(ServerRecordsTest, AMomentHasTheTimelineOfItsTime) {
  Write(9, 100, nullptr, {{"user/lost", ""}});
  timeline_ = 2;
  Write(5, 200, nullptr, {{"user/new", ""}});

  EXPECT_EQ(Load(kLatest), (ServerRecords{{"user/new", ""}}));
  EXPECT_EQ(Load(199), (ServerRecords{{"user/lost", ""}}));
}

TEST_F(ServerRecordsTest, AFileThatIsMissingOrChangedIsNamed) {
  const ServerRecords first = {{"token/stolen", ""}};
  const ServerRecords second;
  Write(5, 100, nullptr, first);
  const ManifestFileName revocation = Write(6, 200, &first, second);
  Write(7, 300, &second, {{"group/late", ""}});
  EXPECT_TRUE(LoadState(kLatest)->damage.empty());

  const std::string path = place_.path() + "/" + revocation.path();
  ASSERT_TRUE(files_.WriteFile(path, Seal("quorate server 2\n")));
  for (const char* const what : {": its bytes have changed", ": it is missing"}) {
    const ServerState state = LoadState(kLatest).value();
    ASSERT_EQ(state.damage.size(), 1U);
    EXPECT_EQ(state.damage[0].message(), revocation.path() + what);
    EXPECT_EQ(state.complete_until, 100);
    EXPECT_TRUE(state.records.contains("group/late"));
    ASSERT_TRUE(files_.RemoveAll(path));
  }
}

}  // namespace
}  // namespace quorate::archive
