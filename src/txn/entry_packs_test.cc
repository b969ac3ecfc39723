#include "txn/entry_packs.h"

#include <gtest/gtest.h>

#include <string>

#include "txn/internal/formats/entry_codec.h"

namespace quorate::txn {
namespace {

TEST(EntryPacksTest, NamesThePacksThatTheEntryLacks) {
  internal::LogRecord record;
  record.transaction_id = std::string(16, 'i');
  record.changes.emplace_back(internal::PackAdd{
      .repository = RepositoryId{1},
      .pack = {.digest = Sha256("small"), .size = 5, .objects = 1, .inline_bytes = "small"}});
  record.changes.emplace_back(internal::PackAdd{
      .repository = RepositoryId{1},
      .pack = {.digest = Sha256("large"), .size = 1 << 30, .objects = 1, .inline_bytes = {}}});
  const std::string data = internal::EncodeRecord(record);
  EXPECT_EQ(SidePacksOfEntry(Lsn{7}, data),
            (std::vector<objects::NamedPack>{{.digest = Sha256("large"), .entry = Lsn{7}}}));
  EXPECT_TRUE(SidePacksOfEntry(Lsn{7}, "").empty());
  for (std::size_t size = 0; size < data.size(); ++size) {
    SidePacksOfEntry(Lsn{7}, data.substr(0, size));  // Reads nothing beyond.
  }
}

}  // namespace
}  // namespace quorate::txn
