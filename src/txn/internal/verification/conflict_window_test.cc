#include "txn/internal/verification/conflict_window.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "base/testing/seeds.h"

namespace quorate::txn::internal {
namespace {

using Write = ConflictWindow::Write;

TransactionId IdAt(Lsn lsn) {
  std::string id = std::to_string(lsn.value);
  id.resize(kTransactionIdBytes, '.');
  return {.bytes = id};
}

// An entry of which nothing matters but where it is.
ConflictWindow::EntryInfo At(std::uint64_t lsn) {
  return {.lsn = Lsn{lsn}, .transaction = IdAt(Lsn{lsn})};
}

std::string Found(const ConflictWindow& window, std::string_view key, Lsn snapshot) {
  const auto version = window.FindAfter(key, snapshot);
  return !version ? "-"
                  : std::to_string(version->lsn.value) + "=" +
                        std::string(version->value.value_or("(none)"));
}

TEST(ConflictWindowTest, TheNewestVersionAboveTheSnapshotCounts) {
  ConflictWindow window(Lsn{5});
  window.Add(At(6), {{"a", "1"}});
  window.Add(At(8), {{"a", "2"}, {"b", std::nullopt}});

  EXPECT_EQ(Found(window, "a", Lsn{5}), "8=2");
  EXPECT_EQ(Found(window, "a", Lsn{7}), "8=2");
  EXPECT_EQ(Found(window, "a", Lsn{8}), "-");
  EXPECT_EQ(Found(window, "b", Lsn{6}), "8=(none)");
  EXPECT_EQ(Found(window, "c", Lsn{5}), "-");
}

// Quadratic work here would hold up the partition for minutes.
TEST(ConflictWindowTest, AHotKeyIsForgottenInLinearTime) {
  constexpr std::uint64_t kVersions = 400'000;
  ConflictWindow window(Lsn{5});
  for (std::uint64_t i = 1; i <= kVersions; ++i) {
    window.Add(At(5 + i), {{"a", "value"}});
  }

  window.Evict(Lsn{5 + kVersions - 2});
  EXPECT_EQ(window.size(), 2u);
  window.DropFrom(Lsn{5 + kVersions});
  EXPECT_EQ(window.size(), 1u);
  EXPECT_EQ(Found(window, "a", window.floor()), std::to_string(5 + kVersions - 1) + "=value");
  window.Evict(Lsn{5 + kVersions - 1});
  EXPECT_EQ(window.size(), 0u);
}

TEST(ConflictWindowTest, DroppedProposalsUncoverWhatTheyOverwrote) {
  ConflictWindow window(Lsn{5});
  window.Add(At(6), {{"a", "1"}});
  window.Add(At(7), {{"a", "2"}, {"b", "2"}});
  window.Add(At(8), {{"a", "3"}});

  window.DropFrom(Lsn{7});

  EXPECT_EQ(Found(window, "a", Lsn{5}), "6=1");
  EXPECT_EQ(Found(window, "b", Lsn{5}), "-");
  EXPECT_EQ(window.size(), 1u);
  window.Add(At(7), {{"b", "4"}});  // Another leader's entry takes the place.
  EXPECT_EQ(Found(window, "b", Lsn{5}), "7=4");
}

TEST(ConflictWindowTest, OfAKeyThatAnEntryWritesTwiceTheLastCounts) {
  ConflictWindow window(Lsn{5});
  window.Add(At(6), {{"a", "1"}, {"a", "2"}});

  EXPECT_EQ(Found(window, "a", Lsn{5}), "6=2");
  window.DropFrom(Lsn{6});
  EXPECT_EQ(window.size(), 0u);
}

// Every version ever added, looked through from end to end.
class SlowWindow {
 public:
  void Add(Lsn lsn, const std::vector<Write>& writes) {
    for (const Write& write : writes) {
      versions_[lsn][write.key] = write.value;
    }
  }
  void DropFrom(Lsn lsn) { versions_.erase(versions_.lower_bound(lsn), versions_.end()); }
  void Evict(Lsn lsn) { versions_.erase(versions_.begin(), versions_.upper_bound(lsn)); }

  std::string Found(const std::string& key, Lsn snapshot) const {
    std::string found = "-";
    for (const auto& [lsn, writes] : versions_) {
      if (lsn > snapshot && writes.contains(key)) {
        found = std::to_string(lsn.value) + "=" + writes.at(key).value_or("(none)");
      }
    }
    return found;
  }
  std::size_t size() const {
    std::size_t size = 0;
    for (const auto& [lsn, writes] : versions_) {
      size += writes.size();
    }
    return size;
  }

 private:
  std::map<Lsn, std::map<std::string, std::optional<std::string>>> versions_;
};

void PlayAgainstModel(std::uint64_t seed) {
  Prng prng(seed);
  ConflictWindow window(Lsn{5});
  SlowWindow slow;
  Lsn last{5};
  const auto random_key = [&prng] {
    const auto letter = static_cast<char>('a' + prng.Below(4));
    return std::string(1 + prng.Below(2), letter);
  };
  for (int step = 0; step < 300; ++step) {
    const std::uint64_t dice = prng.Below(10);
    if (dice < 6) {
      last = Lsn{last.value + 1 + prng.Below(2)};
      std::vector<Write> writes;
      for (std::uint64_t n = prng.Below(4); n > 0; --n) {
        writes.push_back(
            {random_key(), prng.OneIn(3) ? std::nullopt : std::optional(std::to_string(step))});
      }
      slow.Add(last, writes);
      window.Add(At(last.value), writes);
    } else if (dice == 6) {
      const Lsn from{window.floor().value + 1 + prng.Below(last.value - window.floor().value + 1)};
      slow.DropFrom(from);
      window.DropFrom(from);
      last = std::min(last, Lsn{from.value - 1});
    } else if (dice == 7 && last > window.floor()) {
      const Lsn upto{window.floor().value + prng.Below(last.value - window.floor().value)};
      slow.Evict(upto);
      window.Evict(upto);
    }
    const Lsn snapshot{window.floor().value + prng.Below(last.value - window.floor().value + 1)};
    const std::string key = random_key();
    ASSERT_EQ(Found(window, key, snapshot), slow.Found(key, snapshot)) << key;
    ASSERT_EQ(window.size(), slow.size());
    std::string first_with_a = "-";
    window.ForEachAfter("a", snapshot, [&](std::string_view name, const ConflictWindow::Version&) {
      first_with_a = std::string(name);
      return false;
    });
    const std::string expected = slow.Found("a", snapshot) != "-"    ? "a"
                                 : slow.Found("aa", snapshot) != "-" ? "aa"
                                                                     : "-";
    ASSERT_EQ(first_with_a, expected);
    ASSERT_EQ(window.AnyKeyAfter(snapshot, [&](std::string_view name) { return name == key; }),
              slow.Found(key, snapshot) != "-");
  }
}

TEST(ConflictWindowTest, KnowsWhoseEntryAVersionIs) {
  ConflictWindow window(Lsn{5});
  window.Add(At(6), {{"a", "1"}});
  window.Add(At(9), {{"a", "2"}});
  window.Add(At(12), {{"b", "3"}});
  window.Evict(Lsn{6});

  EXPECT_EQ(window.TransactionAt(window.FindAfter("a", Lsn{6})->lsn), IdAt(Lsn{9}));
  EXPECT_EQ(window.TransactionAt(window.FindAfter("b", Lsn{6})->lsn), IdAt(Lsn{12}));
  EXPECT_EQ(window.FindTransaction(IdAt(Lsn{12}).bytes), Lsn{12});
  EXPECT_EQ(window.FindTransaction(IdAt(Lsn{6}).bytes), std::nullopt);
  window.DropFrom(Lsn{12});
  EXPECT_EQ(window.FindTransaction(IdAt(Lsn{12}).bytes), std::nullopt);
  EXPECT_EQ(window.FindTransaction("short"), std::nullopt);
}

// Entries 6, 7, ... with one key each, a second and 100 bytes of log apart.
void Fill(ConflictWindow& window, std::uint64_t last) {
  for (std::uint64_t lsn = 6; lsn <= last; ++lsn) {
    ConflictWindow::EntryInfo info = At(lsn);
    info.time = std::chrono::seconds(lsn);
    info.log_bytes = 100;
    window.Add(info, {{"key" + std::to_string(lsn), "value"}});
  }
}

std::chrono::microseconds Second(int second) {
  return std::chrono::seconds(second);
}

TEST(ConflictWindowTest, TheTailStaysAndWhatASnapshotNeeds) {
  WindowBounds bounds;
  bounds.tail_entries = 3;
  ConflictWindow window(Lsn{5});
  Fill(window, 20);

  window.Trim(bounds, Lsn{20}, Lsn{10}, Second(20));
  EXPECT_EQ(window.floor(), Lsn{10});
  window.Trim(bounds, Lsn{18}, Lsn{18}, Second(20));  // Two are in flight.
  EXPECT_EQ(window.floor(), Lsn{15});
  window.Trim(bounds, Lsn{20}, Lsn{20}, Second(20));
  EXPECT_EQ(window.floor(), Lsn{17});
  EXPECT_EQ(window.size(), 3u);
}

TEST(ConflictWindowTest, SnapshotsOfOtherReplicasNeedMore) {
  WindowBounds bounds;
  bounds.tail_entries = 3;
  bounds.entries_for_others = 12;
  ConflictWindow window(Lsn{5});
  Fill(window, 20);

  window.Trim(bounds, Lsn{20}, Lsn{20}, Second(20));

  EXPECT_EQ(window.floor(), Lsn{8});
}

TEST(ConflictWindowTest, TheTailIsBoundedByItsBytesInTheLog) {
  WindowBounds bounds;
  bounds.tail_entries = 10;
  bounds.tail_log_bytes = 299;
  ConflictWindow window(Lsn{5});
  Fill(window, 20);
  window.Evict(Lsn{8});

  window.Trim(bounds, Lsn{20}, Lsn{20}, Second(20));

  EXPECT_EQ(window.floor(), Lsn{18});
}

TEST(ConflictWindowTest, NoSnapshotMovesTheBounds) {
  const auto floor_after = [](const WindowBounds& bounds, std::chrono::microseconds now) {
    ConflictWindow window(Lsn{5});
    Fill(window, 20);
    window.Trim(bounds, Lsn{18}, Lsn{5}, now);
    EXPECT_LE(window.bytes(), std::max<std::size_t>(bounds.bytes_max, 1000));
    return window.floor();
  };
  EXPECT_EQ(floor_after({}, Second(20)), Lsn{5});
  EXPECT_EQ(floor_after({.entries_max = 4}, Second(20)), Lsn{14});
  EXPECT_EQ(floor_after({.age_max = Second(10)}, Second(20)), Lsn{9});
  EXPECT_EQ(floor_after({.age_max = Second(10)}, Second(1000)), Lsn{18});  // Not what is in flight.
  EXPECT_EQ(floor_after({.bytes_max = 0}, Second(20)), Lsn{18});
  EXPECT_GT(floor_after({.bytes_max = 1000}, Second(20)), Lsn{10});
}

// What is counted is what the heap gives, and at most 200 bytes a key of a typical reference.
TEST(ConflictWindowTest, ItsMemoryIsCountedAndSmall) {
  constexpr std::uint64_t kEntries = 50'000;
  const std::size_t heap_before = ::mallinfo2().uordblks;
  ConflictWindow window(Lsn{5});
  for (std::uint64_t i = 1; i <= kEntries; ++i) {
    const std::string name = "refs/heads/feature-" + std::to_string(100'000 + i);
    window.Add(At(5 + i), {{"R00000000" + name, std::string(21, 'v')}});
  }
  const std::size_t heap = ::mallinfo2().uordblks - heap_before;

  EXPECT_LE(window.bytes(), 200 * kEntries);
  if (heap_before == 0) {
    GTEST_SKIP() << "this allocator does not say what it gives";
  }
  RecordProperty("bytes_a_key_by_the_heap", static_cast<int>(heap / kEntries));
  RecordProperty("bytes_a_key_as_counted", static_cast<int>(window.bytes() / kEntries));
  EXPECT_LE(heap, 200 * kEntries);
  EXPECT_LE(heap, window.bytes() * 11 / 10);
  EXPECT_GE(heap, window.bytes() * 8 / 10);
  window.Evict(Lsn{5 + kEntries});
  EXPECT_LE(window.bytes(), 0u);
}

TEST(ConflictWindowTest, AgreesWithASlowModel) {
  const Seeds seeds = ChooseSeeds(1, 200);
  for (std::uint64_t seed = seeds.first; seed < seeds.end(); ++seed) {
    SCOPED_TRACE("QUORATE_SEED=" + std::to_string(seed));
    PlayAgainstModel(seed);
    if (HasFailure()) {
      return;
    }
  }
}

}  // namespace
}  // namespace quorate::txn::internal
