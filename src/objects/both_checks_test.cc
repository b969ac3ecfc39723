// The server and `git index-pack` say the same of every object, whatever the levels and the size of
// the pack are.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/testing/seeds.h"
#include "base/text.h"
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
  BothChecksTest() : in_memory_(Open("memory", 128 << 10)), on_disk_(Open("disk", 0)) {
    git::PackBuilder builder;
    blob_ = builder.Blob("x\n");
    tree_ = builder.Tree({{"100644", "f", blob_}});
    commit_ = builder.Commit({.tree = tree_, .parents = {}});
    repo_.Output({"index-pack", "--stdin"}, builder.Finish());
    for (ObjectStore* store : {in_memory_.get(), on_disk_.get()}) {
      auto pack = Receive(*store, {}, builder.Finish()).value();
      EXPECT_TRUE(pack->Persist());
      const PackRecord record = pack->record();
      EXPECT_TRUE(store->Install(Lsn{1}, record, std::move(pack)));
    }
  }

  std::unique_ptr<ObjectStore> Open(const std::string& name, std::size_t inline_bytes_max) {
    ObjectStoreOptions options;
    options.inline_bytes_max = inline_bytes_max;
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

  Verdict AskGit(const git::FsckRules& rules, const Sample& sample) {
    git::PackBuilder builder;
    builder.Add(sample.type, sample.content);
    const git::GitOutcome outcome =
        repo_.Run({"index-pack", "--stdin", git::FsckLevels::Of({}, rules).IndexPackOption()},
                  builder.Finish());
    Verdict verdict{.accepted = outcome.status == 0, .said = ""};
    // Git 2.39 also prints some errors of a tag that it then accepts.
    for (std::string_view rest = outcome.err; !rest.empty();) {
      const std::string line(TakeLine(rest));
      verdict.said += line.starts_with("warning: ") || !verdict.accepted ? line + "\n" : "";
    }
    return verdict;
  }

  void ExpectAgreement(const git::FsckRules& rules, const Sample& sample) {
    const Verdict memory = Validate(*in_memory_, rules, sample);
    const Verdict git = AskGit(rules, sample);
    EXPECT_EQ(Validate(*on_disk_, rules, sample).said, memory.said);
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
  std::unique_ptr<ObjectStore> on_disk_;
  git::GitRepo repo_;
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
  for (ObjectStore* store : {in_memory_.get(), on_disk_.get()}) {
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
