// Tests how large fetches use the bitmap index of a real store.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "objects/internal/fetch/form_encoder.h"
#include "objects/internal/read/bitmap_index.h"
#include "objects/testing/fetch_world.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects::fetch_world {
namespace {

std::string NoiseOf(std::uint64_t seed, std::size_t bytes) {
  Prng prng(seed);
  std::string noise(bytes, ' ');
  std::ranges::generate(noise, [&prng] { return static_cast<char>(prng.Next()); });
  return noise;
}

class FetchCopyTest : public ObjectStoreFixture {
 protected:
  FetchCopyTest() {
    options_.indexed_objects_min = 1;
    options_.unpack_objects_max = 1;
    options_.cache = std::make_shared<ObjectCache>(4 << 20);
    owner_.on_damage = [this](const Error&) { ++reports_; };
    Reopen();
  }

  static git::ObjectId CommitOf(git::PackBuilder& pack, const std::vector<git::ObjectId>& files) {
    std::vector<git::TreeItem> items;
    items.reserve(files.size());
    for (const git::ObjectId& file : files) {
      items.push_back({"100644", std::to_string(1000 + items.size()), file});
    }
    return pack.Commit({.tree = pack.Tree(items), .parents = {}});
  }
  git::ObjectId PushTwoVersions() {
    git::PackBuilder pack(GetParam());
    const git::ObjectId first = pack.Blob(text_);
    const git::ObjectId commit = CommitOf(pack, {first, pack.OffsetDelta(first, text_ + "more")});
    Install(pack.Finish());
    Index({commit});
    return commit;
  }
  // Merges no packs.
  void Index(const std::vector<git::ObjectId>& tips) {
    ASSERT_TRUE(store_->Repack({.durable = Lsn{}, .tips = tips}));
  }

  Result<std::unique_ptr<FetchAnswer>> Plan(const std::vector<git::ObjectId>& wants,
                                            std::uint32_t depth = 0) {
    return FetchAnswer::Plan(GetParam(),
                             {.wants = wants, .depth = depth, .done = true, .offset_deltas = true},
                             store_->NewFetchSource(), nullptr, limits_);
  }
  Answer Clone(const std::vector<git::ObjectId>& wants, std::uint32_t depth = 0) {
    return Parse(WholeAnswer(Plan(wants, depth), 1000).value(), GetParam());
  }

  // Empty if there is no such file.
  std::string PathOf(std::string_view suffix) const {
    for (const std::string& name : Files()) {
      if (name.ends_with(suffix)) {
        return root() + "/" + name;
      }
    }
    return "";
  }
  std::string BytesOf(std::string_view suffix) { return files_.ReadFile(PathOf(suffix)).value(); }
  void Damage(std::string_view suffix) {
    const std::string path = PathOf(suffix);
    std::string bytes = BytesOf(suffix);
    bytes[bytes.size() / 2] ^= 1;
    ASSERT_TRUE(files_.WriteFile(path + ".new", bytes));
    ASSERT_TRUE(files_.Rename(path + ".new", path));
  }

  // In place, so that the open pack has it, too.
  void RotPack() {
    const std::string path = PathOf(".pack");
    std::filesystem::permissions(path, std::filesystem::perms::owner_write,
                                 std::filesystem::perm_options::add);
    const auto middle = static_cast<std::streamoff>(std::filesystem::file_size(path) / 2);
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const int byte = file.seekg(middle).get();
    file.seekp(middle).put(static_cast<char>(byte ^ 1));
  }

  int reports_ = 0;
  const std::string text_ = NoiseOf(1, 10'000);
  FetchLimits limits_{.objects_max = 100'000, .clone_objects_max = 0, .is_large = true};
};

TEST_P(FetchCopyTest, AWholeCloneIsTheStoredPack) {
  const git::ObjectId commit = PushTwoVersions();

  EXPECT_TRUE(Clone({commit}).pack == BytesOf(".pack"));
  limits_.objects_max = 3;
  EXPECT_TRUE(HasTooManyObjects(Plan({commit}).error()));
}

TEST_P(FetchCopyTest, ABaseThatTheWantsDoNotReachStaysAndItsDeltasBuildOnEachOther) {
  git::PackBuilder pack(GetParam());
  const git::ObjectId secret = pack.Blob(text_ + "secret");
  const git::ObjectId hidden = CommitOf(pack, {secret});
  const git::ObjectId open = CommitOf(
      pack, {pack.OffsetDelta(secret, text_ + "1"), pack.OffsetDelta(secret, text_ + "2")});
  Install(pack.Finish());
  Index({hidden, open});

  for (const std::uint32_t depth : {0U, 1U}) {
    const Answer answer = Clone({open}, depth);
    EXPECT_EQ(answer.sent.size(), 4U);
    EXPECT_FALSE(answer.sent.contains(secret));
    EXPECT_LT(answer.pack.size(), text_.size() * 3 / 2);
  }
}

TEST_P(FetchCopyTest, ACloneCopiesAHugeNewVersionWithoutMemoryForIt) {
  const git::ObjectId indexed = PushTwoVersions();
  git::PackBuilder pack(GetParam());
  const git::ObjectId tree = pack.Tree({{"100644", "1000", pack.Blob(std::string(17 << 20, 'x'))}});
  const git::ObjectId commit = pack.Commit({.tree = tree, .parents = {indexed}});
  Install(pack.Finish());
  limits_.memory_max = 1 << 20;

  EXPECT_EQ(Clone({commit}).sent.size(), 7U);
}

TEST_P(FetchCopyTest, PacksMayHaveDeltasOnEachOther) {
  std::vector<git::ObjectId> tips;
  for (int i = 0; i < 3; ++i) {
    git::PackBuilder pack(GetParam());
    const std::string base = text_ + std::to_string((i + 1) % 3);
    const git::ObjectId delta =
        pack.ReferenceDelta(git::ObjectType::kBlob, base, text_ + std::to_string(i));
    const git::ObjectId whole = pack.Blob(base);
    tips.push_back(CommitOf(pack, {delta, whole, pack.OffsetDelta(whole, base + "more")}));
    Install(pack.Finish());
  }
  Index(tips);

  EXPECT_EQ(Clone(tips).sent.size(), 12U);
  for (const git::ObjectId& tip : tips) {
    EXPECT_EQ(Clone({tip}).sent.size(), 5U);
  }
}

TEST_P(FetchCopyTest, ASecondShallowCloneReadsNoTree) {
  const git::ObjectId commit = PushTwoVersions();
  limits_.bytes_max = 0;
  EXPECT_FALSE(Plan({commit}, 1));
  limits_.bytes_max = 1000;
  const Answer first = Clone({commit}, 1);

  limits_.bytes_max = 0;
  EXPECT_EQ(Clone({commit}, 1).sent, first.sent);
}

TEST_P(FetchCopyTest, ADamagedIndexIsDiscardedBeforeGitAnswers) {
  const git::ObjectId commit = PushTwoVersions();
  for (const char* file : {".bitmap", "/multi-pack-index"}) {
    EXPECT_EQ(Clone({commit}).sent.size(), 4U);
    Damage(file);

    EXPECT_EQ(Plan({commit}).error().code(), Code::kInvalidArgument);
    EXPECT_EQ(PathOf(file), "");
    EXPECT_EQ(Clone({commit}, 1).sent.size(), 4U);
    Index({commit});
  }
}

TEST_P(FetchCopyTest, ADamagedEntryIsNotCopied) {
  const git::ObjectId commit = PushTwoVersions();
  Damage(".pack");

  EXPECT_EQ(WholeAnswer(Plan({commit})).error().code(), Code::kCorruption);
}

TEST_P(FetchCopyTest, AnEntryThatRotsAfterACloneIsReportedByTheNext) {
  const git::ObjectId commit = PushTwoVersions();
  ASSERT_TRUE(WholeAnswer(Plan({commit})));
  EXPECT_EQ(reports_, 0);
  RotPack();

  static_cast<void>(WholeAnswer(Plan({commit})));  // The cache may still have the object.
  EXPECT_GT(reports_, 0);
}

TEST_P(FetchCopyTest, AHugeEntryIsCheckedWhileItIsSent) {
  git::PackBuilder pack(GetParam());
  const git::ObjectId commit = CommitOf(pack, {pack.Blob(NoiseOf(2, 17 << 20))});
  Install(pack.Finish());
  Index({commit});
  ASSERT_TRUE(WholeAnswer(Plan({commit}), 1 << 20));
  RotPack();

  EXPECT_EQ(WholeAnswer(Plan({commit}), 1 << 20).error().code(), Code::kCorruption);
  EXPECT_EQ(reports_, 1);
}

TEST_P(FetchCopyTest, NoFlippedBitMakesTheIndexReadBeyondItsFiles) {
  PushTwoVersions();
  std::vector<std::string> files = {BytesOf("/multi-pack-index"), BytesOf(".bitmap"),
                                    BytesOf(".idx")};
  const std::string pack = BytesOf(".pack");
  const auto read = [&] {
    const auto file = git::MultiPackFile::Parse(GetParam(), files[0]);
    const auto index =
        file ? internal::BitmapIndex::Build(GetParam(), *file, files[1], {{files[2], pack}})
             : nullptr;
    for (std::uint32_t rank = 0; index != nullptr && rank < index->count(); ++rank) {
      EXPECT_NE(pack.find(index->BytesOf(rank)), std::string::npos);
      EXPECT_TRUE(index->BaseOf(rank) < index->count() ||
                  index->BaseOf(rank) >= internal::BitmapIndex::kUnusable);
      EXPECT_EQ(index->FindReachable(rank).value_or(git::BitSet()).Next(index->count()),
                git::BitSet::kEnd);
    }
    return index != nullptr;
  };
  ASSERT_TRUE(read());
  for (std::string& file : files) {
    for (std::size_t bit = 0; bit < 8 * file.size(); ++bit) {
      const char intact =
          std::exchange(file[bit / 8], static_cast<char>(file[bit / 8] ^ (1 << bit % 8)));
      read();
      file[bit / 8] = intact;
    }
  }
}

TEST_P(FetchCopyTest, ACloneOutlivesARepackAndThenTheIndexIsClosed) {
  const git::ObjectId commit = PushTwoVersions();
  const std::weak_ptr<const void> index = store_->NewFetchSource()->FindIndex();
  EXPECT_FALSE(index.expired());
  auto planned = Plan({commit});
  const git::SmallPush push = Small("next", {commit});
  Install(push.pack);
  ASSERT_TRUE(store_->Repack({.durable = newest_, .tips = {push.commit}, .everything = true}));

  EXPECT_EQ(Parse(WholeAnswer(std::move(planned)).value(), GetParam()).sent.size(), 4U);
  EXPECT_TRUE(index.expired());
}

TEST_P(FetchCopyTest, JoiningAndPruningKeepEachTypeInOneRun) {
  git::PackBuilder pack(GetParam());
  std::vector<git::ObjectId> tips(200);
  for (git::ObjectId& tip : tips) {
    tip = CommitOf(pack, {pack.Blob(std::to_string(pack.objects()))});
  }
  Install(pack.Finish());
  Install(Small("unreachable").pack);
  const auto expect_runs = [&](std::uint32_t commits) {
    ASSERT_TRUE(store_->Repack({.durable = newest_, .tips = tips, .everything = true}));
    const auto index = store_->NewFetchSource()->FindIndex();
    ASSERT_EQ(index->count(), 3 * commits);
    for (std::uint32_t rank = 0; rank < index->count(); ++rank) {
      ASSERT_EQ(index->TypeOf(rank), static_cast<git::ObjectType>(1 + rank / commits));
    }
  };
  expect_runs(201);

  newest_ = newest_.Next();
  ASSERT_TRUE(store_->Drop(newest_, store_->PlanDrop({.tips = tips}).value()->names()));
  expect_runs(200);
}

INSTANTIATE_TEST_SUITE_P(Formats, FetchCopyTest, kBothFormats, NameOfFormat);

TEST(FormEncoderTest, AFetchThatExceedsTheCacheStillFindsItsBeginningThere) {
  Objects objects;
  const std::unique_ptr<FetchSource> source = objects.NewSource();
  for (int fetch = 0; fetch < 2; ++fetch) {
    objects.reads = 0;
    internal::FormEncoder encoder(*source, 1 << 20);
    for (std::uint64_t file = 0; file < 100; ++file) {
      ASSERT_TRUE(encoder.Whole(objects.Add(git::ObjectType::kBlob, NoiseOf(file, 10'000))));
    }
  }

  EXPECT_THAT(objects.reads, testing::AllOf(testing::Gt(0), testing::Lt(50)));
}

}  // namespace
}  // namespace quorate::objects::fetch_world
