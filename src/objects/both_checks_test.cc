// The check in memory and that of `git index-pack` say the same of every object, whatever the
// levels are.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/testing/seeds.h"
#include "objects/object_cache.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

struct Sample {
  git::ObjectType type;
  std::string content;
};

struct Verdict {
  bool accepted = false;
  std::string said;  // The refusal, or the warnings.
};

class BothChecksTest : public ::testing::Test {
 protected:
  BothChecksTest()
      : in_memory_(Open("memory", 128 << 10, 0)),
        in_process_(Open("process", 0, 1)),
        by_git_(Open("git", 0, 0)) {
    git::PackBuilder builder;
    blob_ = builder.Blob("x\n");
    tree_ = builder.Tree({{"100644", "f", blob_}});
    commit_ = builder.Commit({.tree = tree_, .parents = {}});
    for (ObjectStore* store : {in_memory_.get(), in_process_.get(), by_git_.get()}) {
      auto pack = Receive(*store, {}, builder.Finish()).value();
      EXPECT_TRUE(pack->Persist());
      const PackRecord record = pack->record();
      EXPECT_TRUE(store->Install(Lsn{1}, record, std::move(pack)));
    }
  }

  std::unique_ptr<ObjectStore> Open(const std::string& name, std::size_t inline_bytes_max,
                                    std::uint64_t indexings_max) {
    ObjectStoreOptions options;
    options.inline_bytes_max = inline_bytes_max;
    options.cache = std::make_shared<ObjectCache>(1 << 20);
    options.cache->indexings_max = indexings_max;
    return ObjectStore::Open(directory_.path() + "/" + name, git::ObjectFormat::kSha1, files_,
                             children_, random_, options)
        .value();
  }

  Result<std::unique_ptr<QuarantinedPack>> Receive(ObjectStore& store, const git::FsckRules& rules,
                                                   const std::string& pack) {
    receiver_ = store.NewReceiver({}, rules);
    const Status written = receiver_->Write(pack);
    return written ? receiver_->Finish() : written.error();
  }

  Verdict Validate(ObjectStore& store, const git::FsckRules& rules, const Sample& sample) {
    git::PackBuilder builder;
    builder.Add(sample.type, sample.content);
    const auto received = Receive(store, rules, builder.Finish());
    return {received.has_value(),
            received ? receiver_->warnings() : received.error().message() + receiver_->warnings()};
  }

  void ExpectAgreement(const git::FsckRules& rules, const Sample& sample) {
    const Verdict memory = Validate(*in_memory_, rules, sample);
    const Verdict git = Validate(*by_git_, rules, sample);
    EXPECT_EQ(Validate(*in_process_, rules, sample).said, git.said);
    EXPECT_EQ(memory.accepted, git.accepted)
        << testing::PrintToString(sample.content) << "\nin memory: " << memory.said
        << "\nby git: " << git.said;
    if (memory.accepted && git.accepted) {
      EXPECT_EQ(memory.said, git.said) << testing::PrintToString(sample.content);
    }
  }

  std::vector<Sample> Samples() const {
    return {{git::ObjectType::kCommit, git::CommitContent({.tree = tree_, .parents = {commit_}})},
            {git::ObjectType::kTag, git::TagContent({.target = commit_})},
            {git::ObjectType::kTree, git::TreeContent({{"100644", "a", blob_},
                                                       {"100644", "a-b", blob_},
                                                       {"40000", "a.c", tree_},
                                                       {"120000", "b", blob_},
                                                       {"160000", "m", commit_}})}};
  }

  git::TemporaryDirectory directory_;
  env::PosixFileSystem files_;
  env::PosixChildLauncher children_;
  SharedRandom random_;
  std::unique_ptr<ObjectStore> in_memory_;
  std::unique_ptr<ObjectStore> in_process_;
  std::unique_ptr<ObjectStore> by_git_;
  std::unique_ptr<PackReceiver> receiver_;
  git::ObjectId blob_;
  git::ObjectId tree_;
  git::ObjectId commit_;
};

// One to three bytes or pieces are replaced, lost, added or repeated.
void Spoil(Prng& prng, std::string& content) {
  constexpr std::string_view kBytes("<> \n\0+-0179/.\\ag~", 17);
  for (std::uint64_t n = 1 + prng.Below(3); n > 0 && !content.empty(); --n) {
    const std::size_t at = prng.Below(content.size());
    const char byte = kBytes[prng.Below(kBytes.size())];
    switch (prng.Below(4)) {
      case 0:
        content[at] = byte;
        break;
      case 1:
        content.erase(at, 1);
        break;
      case 2:
        content.insert(at, 1, byte);
        break;
      default:
        content.insert(at, std::string(content.substr(at, 1 + prng.Below(30))));
        break;
    }
  }
}

// What a repository asks for, and up to three levels of its own.
git::FsckRules SomeRules(Prng& prng) {
  constexpr std::array<std::optional<bool>, 3> kAll = {std::nullopt, true, false};
  constexpr std::array<const char*, 3> kLevels = {"ignore", "warn", "error"};
  git::FsckRules rules{.fsck_objects = kAll.at(prng.Below(3)), .changes = {}};
  for (std::uint64_t n = prng.Below(4); n > 0; --n) {
    rules.changes.push_back(
        {std::string(git::kFsckMessages.at(prng.Below(git::kFsckMessages.size())).id),
         kLevels.at(prng.Below(3))});
  }
  return rules;
}

TEST_F(BothChecksTest, SpoiledObjectsAreJudgedAlike) {
  const Seeds seeds = ChooseSeeds(1, 150);
  for (std::uint64_t seed = seeds.first; seed < seeds.end() && !HasFailure(); ++seed) {
    SCOPED_TRACE("QUORATE_SEED=" + std::to_string(seed));
    Prng prng(seed);
    std::vector<Sample> samples = Samples();
    Sample& sample = samples.at(prng.Below(samples.size()));
    Spoil(prng, sample.content);
    ExpectAgreement(SomeRules(prng), sample);
  }
}

// What each level makes of a flaw that both find.
TEST_F(BothChecksTest, LevelsAreObeyed) {
  const Sample sample = {git::ObjectType::kTag,
                         git::TagContent({.target = commit_, .identity = "A <a@b> 1 +1"})};
  const std::string warning =
      "warning: object " +
      git::IdOf(git::ObjectFormat::kSha1, sample.type, sample.content).ToHex() +
      ": badTimezone: invalid author/committer line - bad time zone\n";
  for (ObjectStore* store : {in_memory_.get(), in_process_.get(), by_git_.get()}) {
    EXPECT_TRUE(Validate(*store, {}, sample).accepted);
    EXPECT_FALSE(Validate(*store, {.fsck_objects = true, .changes = {}}, sample).accepted);
    const Verdict warned =
        Validate(*store, {.fsck_objects = true, .changes = {{"badtimezone", "warn"}}}, sample);
    EXPECT_TRUE(warned.accepted);
    EXPECT_EQ(warned.said, warning);
  }
}

}  // namespace
}  // namespace quorate::objects
