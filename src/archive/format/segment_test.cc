#include "archive/format/segment.h"

#include <gtest/gtest.h>

namespace quorate::archive {
namespace {

txn::RefValue Value(const std::string& hex) {
  txn::RefValue value;
  value.id = *git::ObjectId::FromHex(git::ObjectFormat::kSha1, hex);
  return value;
}

TEST(SegmentTest, IsReadAsItWasWritten) {
  txn::RefValue symbolic;
  symbolic.symref = "refs/heads/with%percent";
  Segment segment{.repository =
                      "gr\xC3\xBC"
                      "ppe/p",
                  .range = {.after = Lsn{7}, .last = Lsn{9}},
                  .pack_file = "a.pack",
                  .pack_digest = "00ff"};
  segment.changes.push_back(
      {.lsn = Lsn{9},
       .transaction_id = std::string(16, '\x01'),
       .actor = "",
       .time_unix_micros = 123,
       .moves = {{.name = "refs/heads/\xFF -",
                  .before = std::nullopt,
                  .after = Value(std::string(40, 'a'))},
                 {.name = "HEAD", .before = Value(std::string(40, 'b')), .after = symbolic}},
       .configs = {{.name = "quorate.note", .before = {}, .after = {"", "-", "two words\n"}}}});

  const std::string bytes = segment.Encode();
  const Segment read = Segment::Decode(bytes).value();

  EXPECT_EQ(read.repository, segment.repository);
  EXPECT_EQ(read.range.ToString(), "00000000000000000007-00000000000000000009");
  EXPECT_EQ(read.pack_file, "a.pack");
  EXPECT_EQ(read.changes, segment.changes);
}

TEST(SegmentTest, HasItsLinksAndMarks) {
  const txn::RefValue gone = Value(std::string(40, 'a'));
  Segment segment{.repository = "a",
                  .timeline = 2,
                  .since = 17,
                  .id = 0xabc,
                  .follows = {.name = "before", .digest = "00"},
                  .push_options = {{Lsn{9}, {"ci.skip", ""}}},
                  .lacking = {gone.id},
                  .needs = {{.path = "repositories/2/a.pack", .digest = "11"}},
                  .shared = {Value(std::string(40, 'b')).id}};
  segment.changes.push_back(
      {.lsn = Lsn{9}, .transaction_id = "t", .actor = "ann", .moves = {}, .configs = {}});

  const Segment read = Segment::Decode(segment.Encode()).value();

  EXPECT_EQ(read.Encode(), segment.Encode());
  EXPECT_EQ(read.push_options, segment.push_options);
  EXPECT_FALSE(read.Has(gone));
  EXPECT_TRUE(read.IsOf("renamed", {.random = 0xabc}));
  EXPECT_FALSE(read.IsOf("a", {.random = 0xabd}));
  const Segment without_id{.repository = "a"};
  EXPECT_TRUE(without_id.IsOf("renamed", {.first_name = "a"}));
  EXPECT_FALSE(without_id.IsOf("a", {.first_name = "b"}));
}

TEST(SegmentTest, AFileOfFormatOneIsRead) {
  const Result<Segment> read = Segment::Decode(R"(quorate changes 1
repository a
format sha1
range 00000000000000000000-00000000000000000008
pack 00000000000000000000-00000000000000000008.c92f2553668c14be.pack 074f650f82808839086fba0b27d8240c8c9674699255859839b92255b74c7474
change 8 1799180026750518 01a2e77c836e7e78ad7d383286e99dc5 127.0.0.1
ref refs/heads/main - e9696825dcb948209588dd438aa3e42e09491124
refs f7d9b90f9f89c041f029275230f25dd14da5651adaecfa8d817d355923cf5205
end f52cc5608c103db8f939017707a838df76cf77159172d23bb80cb3a1d68964b8
)");

  ASSERT_TRUE(read);
  EXPECT_EQ(read->timeline, 0U);
  EXPECT_TRUE(read->IsOf("a", {}));
  EXPECT_EQ(read->changes.at(0).moves.at(0).after,
            Value("e9696825dcb948209588dd438aa3e42e09491124"));
}

TEST(SegmentTest, NamesOfBothFormatsAreRead) {
  const std::string range = "00000000000000000000-00000000000000000009";
  for (const char* const rest : {".changes", ".1.pack", ".2.1766188805.ab.changes",
                                 ".2.1766188805.ab.base", ".1.5.cd.pack"}) {
    EXPECT_EQ(SegmentName::Parse(range + rest).value_or(SegmentName()).ToString(), range + rest);
  }
  for (const char* const rest :
       {"", ".txt", ".1.changes", ".0.5.ab.changes", ".1.x.ab.changes", ".changes.1.part"}) {
    EXPECT_FALSE(SegmentName::Parse(range + rest)) << rest;
  }
}

TEST(SegmentTest, AChangedByteIsFound) {
  const std::string bytes = Segment{.repository = "a"}.Encode();
  ASSERT_TRUE(Segment::Decode(bytes));
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    EXPECT_EQ(Segment::Decode(damaged).error().code(), Code::kCorruption) << i;
  }
  EXPECT_EQ(Segment::Decode(bytes.substr(0, bytes.size() / 2)).error().code(), Code::kCorruption);
}

TEST(SegmentTest, ALineThatNoWriterMakesIsDamage) {
  const std::string head = "quorate changes 1\nchange 1 2 00 ann\n";
  ASSERT_TRUE(Segment::Decode(Seal(head)));
  for (const char* const line : {"format sha256", "ref HEAD - @-", "ref HEAD - @%zz", "pack %zz 00",
                                 "pack a %zz", "config %zz a"}) {
    EXPECT_FALSE(Segment::Decode(Seal(head + line + "\n"))) << line;
  }
}

TEST(SegmentTest, AnyTextIsOneWord) {
  for (const std::string text : {"", "-", "--", "%", "a b", "\x7F\x80\n", "%41"}) {
    const std::string word = Word(text);
    EXPECT_EQ(word.find_first_of(" \n"), std::string::npos);
    EXPECT_EQ(TextOfWord(word), text);
  }
  EXPECT_EQ(TextOfWord("%4"), std::nullopt);
  EXPECT_EQ(TextOfWord("%zz"), std::nullopt);
}

}  // namespace
}  // namespace quorate::archive
