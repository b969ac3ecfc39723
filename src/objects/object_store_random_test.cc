// Random simulation runs of a store: packs of all kinds that share objects, a process that ends at any call
// to the file system, and power that goes with files torn or lost. Whatever happens, a start makes
// all that the log names readable again.
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/prng.h"
#include "base/testing/seeds.h"
#include "env/testing/power_cut_files.h"
#include "git/testing/pack_builder.h"
#include "objects/testing/store_life.h"

namespace quorate::objects {
namespace {

using env::PowerCutFiles;

// Makes packs whose files are drawn from the same small set.
class PackMaker {
 public:
  explicit PackMaker(Prng& prng) : prng_(prng) {}

  // Stays in memory until a flush.
  SentPack Small() { return Files(1 + prng_.Below(4), 0); }
  // Has too many objects for that.
  SentPack Middle() { return Files(110, 0); }
  // Has too many bytes for an entry of the log.
  SentPack Large() { return Files(1 + prng_.Below(3), 150'000); }
  // Has a delta whose base is in an earlier pack.
  SentPack Thin() {
    if (sent_.empty()) {
      return Small();
    }
    git::PackBuilder builder;
    const std::string base = Content(sent_[prng_.Below(sent_.size())]);
    const git::ObjectId blob =
        builder.ReferenceDelta(git::ObjectType::kBlob, base, base + std::to_string(commits_));
    return Finish(builder, {{"100644", "thin", blob}});
  }

 private:
  static constexpr std::uint64_t kFiles = 160;

  static std::string Content(std::uint64_t number) {
    return "file " + std::to_string(number) + std::string(60, 'x');
  }

  SentPack Files(std::uint64_t count, std::size_t noise_bytes) {
    std::set<std::uint64_t> chosen;
    while (chosen.size() < count) {
      chosen.insert(prng_.Below(kFiles));
    }
    git::PackBuilder builder;
    std::vector<git::TreeItem> items;
    for (const std::uint64_t number : chosen) {
      items.push_back({"100644", std::to_string(1000 + number), builder.Blob(Content(number))});
      sent_.push_back(number);
    }
    if (noise_bytes > 0) {
      std::string noise(noise_bytes, '\0');
      std::ranges::generate(noise, [this] { return static_cast<char>(prng_.Next()); });
      items.push_back({"100644", "noise", builder.Blob(noise)});
    }
    return Finish(builder, items);
  }

  SentPack Finish(git::PackBuilder& builder, const std::vector<git::TreeItem>& items) {
    SentPack sent;
    for (const git::TreeItem& item : items) {
      sent.objects.push_back(item.id);
    }
    const git::ObjectId tree = builder.Tree(items);
    const std::string message = "commit " + std::to_string(commits_++) + "\n";
    sent.tip = builder.Commit({.tree = tree, .parents = {}, .message = message});
    sent.objects.insert(sent.objects.end(), {tree, sent.tip});
    sent.bytes = builder.Finish();
    return sent;
  }

  Prng& prng_;
  std::uint64_t commits_ = 0;
  std::vector<std::uint64_t> sent_;  // Numbers of files.
};

class RandomRun {
 public:
  // `failed` says whether something was noticed.
  RandomRun(std::uint64_t seed, std::function<bool()> failed, internal::UnsafeOptions bug = {})
      : prng_(seed),
        failed_(std::move(failed)),
        life_({.recent_packs_max = 3,  // So that a redo writes packs, too.
               .indexed_objects_min = 100,
               .testing = bug}) {}

  void Run() {
    Restart();
    const std::uint64_t steps = 3 + prng_.Below(5);
    for (std::uint64_t i = 0; i < steps && !failed_(); ++i) {
      Step();
    }
    CutPower();
    if (!failed_()) {
      life_.CheckIntact(sent_);
    }
  }
  // The steps so far, for the message of a failure.
  const std::string& told() const { return told_; }

 private:
  void Step() {
    const std::uint64_t roll = prng_.Below(17);
    if (roll < 3) {
      Push("small", packs_.Small());
    } else if (roll < 6) {
      Push("thin", packs_.Thin());
    } else if (roll < 8) {
      Push("middle", packs_.Middle());
    } else if (roll < 9) {
      Push("large", packs_.Large());
    } else if (roll < 10) {
      Tell("sync");
      Expect(life_.Sync());
    } else if (roll < 11) {
      Tell("restart");
      Expect(life_.Open() && life_.ApplyAll());
    } else if (roll < 14) {
      const bool everything = prng_.OneIn(2);
      Tell(everything ? "join-all" : "join");
      Expect(life_.Repack(everything));
    } else if (roll < 16) {
      if (prng_.OneIn(2)) {
        Tell("end-read");
        life_.EndRead();
      } else {
        Tell("read");
        Expect(life_.BeginRead());
      }
    } else {
      Restart();
    }
  }

  // The client tries again until the push is in the log.
  void Push(const std::string& kind, const SentPack& sent) {
    sent_.push_back(sent);
    while (!life_.IsLogged(sent) && !failed_()) {
      Tell(kind);
      Expect(life_.Commit(sent));
    }
  }

  // A step fails only because the process has ended. Then the power goes, too.
  void Expect(bool done) {
    if (!done) {
      ASSERT_TRUE(life_.files().ended()) << life_.error();
      Restart();
    }
  }

  void Restart() {
    bool opened = false;
    do {
      CutPower();
      const bool dies = deaths_ < 4 && prng_.Below(3) != 0;
      deaths_ += dies ? 1 : 0;
      life_.files().EndAt(dies ? 1 + prng_.Below(150) : 0);
      opened = life_.Open() && life_.ApplyAll();
    } while (life_.files().ended() && !failed_());
    ASSERT_TRUE(opened) << life_.error();
  }

  void CutPower() {
    const std::size_t names = life_.files().unsynced();
    const std::size_t kept = prng_.OneIn(2) ? names : prng_.Below(names + 1);
    const auto bytes = static_cast<PowerCutFiles::Bytes>(prng_.Below(3));
    Tell("cut(" + std::to_string(kept) + "/" + std::to_string(names) + "," +
         std::to_string(static_cast<int>(bytes)) + ")");
    life_.CutPower(kept, bytes);
  }

  void Tell(const std::string& what) { told_ += " " + what; }

  Prng prng_;
  const std::function<bool()> failed_;
  PackMaker packs_{prng_};
  StoreLife life_;
  std::vector<SentPack> sent_;
  int deaths_ = 0;
  std::string told_;
};

// A part of the seeds each, so that they run side by side.
class RandomRunsTest : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(RandomRunsTest, WhatTheLogNamesIsThere) {
  const Seeds seeds = ChooseSeeds(1 + 50 * GetParam(), 50);
  for (std::uint64_t seed = seeds.first; seed != seeds.end(); ++seed) {
    RandomRun story(seed, [] { return HasFailure(); });
    story.Run();
    ASSERT_FALSE(HasFailure()) << "QUORATE_SEED=" << seed << ":" << story.told();
  }
}

// Each mistake must show in some simulation run, else the simulation runs are blind to it.
void ExpectNoticed(internal::UnsafeOptions bug, std::uint64_t seeds = 300) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    ::testing::TestPartResultArray noticed;
    {
      const ::testing::ScopedFakeTestPartResultReporter instead(&noticed);
      RandomRun story(
          seed, [&noticed] { return noticed.size() > 0; }, bug);
      story.Run();
    }
    if (noticed.size() > 0) {
      ::testing::Test::RecordProperty("noticed_at_seed", static_cast<int>(seed));
      ::testing::Test::RecordProperty("noticed_as", noticed.GetTestPartResult(0).message());
      return;
    }
  }
  ADD_FAILURE() << "not noticed in " << seeds << " seeds";
}

TEST(InjectedBugsTest, NoticesPacksThatAreNamedBeforeTheyAreOnDisk) {
  ExpectNoticed({.skip_pack_sync = true});
}

TEST(InjectedBugsTest, NoticesIndexesThatAreThereBeforeTheirPack) {
  ExpectNoticed({.publish_index_first = true});
}

TEST(InjectedBugsTest, NoticesThatPacksAreRepackedWhichAStartNeeds) {
  ExpectNoticed({.repack_needed_packs = true});
}

TEST(InjectedBugsTest, NoticesIndexesThatNameReplacedPacks) {
  ExpectNoticed({.index_replaced_packs = true});
}

TEST(InjectedBugsTest, NoticesPacksThatGoWhileAProcessReadsThem) {
  ExpectNoticed({.ignore_readers = true});
}

TEST(InjectedBugsTest, NoticesFilesThatAKilledRunHasLeft) {
  ExpectNoticed({.keep_leftovers = true});
}

INSTANTIATE_TEST_SUITE_P(Part, RandomRunsTest, ::testing::Range<std::uint64_t>(0, 20));

}  // namespace
}  // namespace quorate::objects
