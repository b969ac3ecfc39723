// The indexer gives the verdict of `git index-pack --strict` on seeded packs, sound and damaged, and
// finds the same objects. The seed also chooses its memory, its threads and the size of the pieces.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/testing/seeds.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"
#include "objects/object_cache.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects {
namespace {

// RandomHistory writes commits that change a few files of one folder. It stores an object whole, or
// as a delta on one of its earlier versions, which may be in an earlier pack.
class RandomHistory {
 public:
  RandomHistory(git::ObjectFormat format, Prng& prng) : format_(format), prng_(prng) {}

  enum class Fault : std::uint8_t { kNone, kLostObject, kSpoiledContent, kSpoiledDelta };
  std::string NextPack(std::uint64_t commits, Fault fault) {
    git::PackBuilder builder(format_);
    in_pack_.clear();
    fault_ = fault;
    fault_at_ = written_.size() + prng_.Below(3 * commits);
    for (std::uint64_t commit = 0; commit < commits; ++commit) {
      const std::size_t file = prng_.Below(files_.size());
      const git::ObjectId blob = Write(builder, git::ObjectType::kBlob, files_[file], Edited(file));
      folder_[file] = {"100644", "file" + std::to_string(file), blob};
      std::vector<git::TreeItem> items = folder_;
      std::erase_if(items, [](const git::TreeItem& item) { return item.name.empty(); });
      const git::ObjectId tree =
          Write(builder, git::ObjectType::kTree, trees_, git::TreeContent(items));
      parents_ = {Write(builder, git::ObjectType::kCommit, commits_,
                        git::CommitContent({.tree = tree, .parents = parents_}))};
    }
    // Other deltas may have named these as their bases already.
    std::ranges::for_each(std::exchange(postponed_, {}), [&](const auto& add) { add(builder); });
    return builder.Finish();
  }

 private:
  using Versions = std::vector<std::string>;

  std::string Edited(std::size_t file) {
    std::string text = files_[file].empty() ? "" : files_[file].back();
    std::string added = std::to_string(written_.size()) + " ";
    for (std::uint64_t words = prng_.Below(prng_.OneIn(20) ? 5000 : 30); words > 0; --words) {
      added += std::to_string(prng_.Below(1000)) + " ";
    }
    return text.insert(prng_.Below(text.size() + 1), added);
  }

  void Spoil(std::string& bytes) {
    char& byte = bytes[prng_.Below(bytes.size())];
    byte = static_cast<char>(byte ^ (1 << prng_.Below(8)));
  }

  git::ObjectId Write(git::PackBuilder& builder, git::ObjectType type, Versions& versions,
                      std::string content) {
    const Fault fault = written_.size() == fault_at_ ? fault_ : Fault::kNone;
    if (fault == Fault::kSpoiledContent) {
      Spoil(content);
    }
    const git::ObjectId id = git::IdOf(format_, type, content);
    const bool is_delta = !versions.empty() && !prng_.OneIn(6);
    const std::size_t age = is_delta ? prng_.Below(std::min<std::size_t>(versions.size(), 3)) : 0;
    const std::string base = is_delta ? versions[versions.size() - 1 - age] : "";
    const git::ObjectId base_id = git::IdOf(format_, type, base);
    versions.push_back(content);
    written_.push_back(id);
    if (fault == Fault::kLostObject) {
      return id;
    }
    if (fault == Fault::kSpoiledDelta && is_delta) {
      std::string delta = git::MakeDelta(base, content);
      Spoil(delta);
      builder.Raw(git::EntryHead(git::kReferenceDelta, delta.size()) + std::string(base_id.raw()) +
                  git::Deflate(delta));
    } else if (is_delta && in_pack_.contains(base_id) && !prng_.OneIn(3)) {
      in_pack_.insert(builder.OffsetDelta(base_id, content));
    } else if (is_delta && prng_.OneIn(4)) {
      postponed_.emplace_back(
          [=](git::PackBuilder& later) { later.ReferenceDelta(type, base, content); });
    } else {
      in_pack_.insert(is_delta ? builder.ReferenceDelta(type, base, content)
                               : builder.Add(type, content));
    }
    return id;
  }

  const git::ObjectFormat format_;
  Prng& prng_;
  std::vector<Versions> files_{6};
  std::vector<git::TreeItem> folder_{6};
  Versions trees_;
  Versions commits_;
  std::vector<git::ObjectId> parents_;
  std::vector<git::ObjectId> written_;
  std::set<git::ObjectId> in_pack_;
  std::vector<std::function<void(git::PackBuilder&)>> postponed_;
  Fault fault_ = Fault::kNone;
  std::size_t fault_at_ = 0;
};

class IndexLikeGitTest : public ObjectStoreFixture {
 protected:
  void OpenEmptyStore(Prng& prng) {
    receiver_.reset();
    store_.reset();
    ASSERT_TRUE(files_.RemoveAll(root()));
    options_.unpack_objects_max = prng.OneIn(4) ? 100 : 0;
    options_.cache = std::make_shared<ObjectCache>(1 << 20);
    IndexingBudget& budget = options_.cache->indexing;
    budget.threads.size = prng.Below(4);
    budget.threads_of_one_max = 3;
    budget.bytes_per_push = budget.bytes_per_thread = prng.OneIn(2) ? 2048 : 8 << 20;
    Reopen();
  }

  // Changes the bytes of the pack itself. Most changes keep a valid checksum.
  std::string Damaged(std::string pack, Prng& prng) const {
    const std::size_t checksum = git::RawSize(GetParam());
    const std::size_t at = prng.Below(pack.size() - checksum);
    const bool seals = !prng.OneIn(8);
    pack.resize(pack.size() - (seals ? checksum : 0));
    if (prng.OneIn(4)) {
      pack.erase(at, 1 + prng.Below(20));
    } else {
      pack[at] = static_cast<char>(pack[at] ^ (1 << prng.Below(8)));
    }
    return seals ? pack + git::PackChecksum(GetParam(), pack) : pack;
  }

  // Returns whether both have accepted the pack.
  bool ExpectAgreement(git::GitRepo& repo, const std::string& pack, std::size_t piece) {
    const git::GitOutcome by_git = repo.Run(
        {"index-pack", "--stdin", "--fix-thin", git::FsckLevels().IndexPackOption()}, pack);
    Result<std::unique_ptr<QuarantinedPack>> received = Receive(pack, piece);
    EXPECT_EQ(received.has_value(), by_git.status == 0)
        << by_git.err << (received ? "" : received.error().ToString());
    if (!received || by_git.status != 0) {
      return false;
    }
    const std::string directory = receiver_->DirectoryForGit((*received)->record()).value();
    const std::string ours = directory + "/pack/pack-received";
    const std::string theirs =
        repo.objects() + "/pack/pack-" + by_git.out.substr(5, git::HexSize(GetParam()));
    EXPECT_EQ(ListObjects(repo, ours), ListObjects(repo, theirs));
    // Git writes the index again, and compares it with ours.
    const git::GitOutcome verified = repo.Run({"index-pack", "--verify", ours + ".pack"});
    EXPECT_EQ(verified.status, 0) << verified.err;
    const PackRecord record = (*received)->record();
    EXPECT_TRUE((*received)->Persist() && Install(record, *std::move(received)));
    return true;
  }

  std::string ListObjects(git::GitRepo& repo, const std::string& pack) {
    std::istringstream lines(
        repo.Output({"show-index", "--object-format=" + std::string(git::FormatName(GetParam()))},
                    files_.ReadFile(pack + ".idx").value()));
    std::string ids;
    for (std::string offset, id, crc; lines >> offset >> id >> crc;) {
      ids += id + "\n";
    }
    return ids;
  }
};

TEST_P(IndexLikeGitTest, SeededPacksGetTheVerdictAndTheObjectsOfGit) {
  const Seeds seeds = ChooseSeeds(1, 40);
  for (std::uint64_t seed = seeds.first; seed < seeds.end() && !HasFailure(); ++seed) {
    SCOPED_TRACE("QUORATE_SEED=" + std::to_string(seed));
    Prng prng(seed);
    OpenEmptyStore(prng);
    git::GitRepo repo(GetParam());
    RandomHistory history(GetParam(), prng);
    const std::size_t piece = 1 + prng.Below(prng.OneIn(3) ? 40 : 100'000);
    const std::uint64_t commits = 1 + prng.Below(prng.OneIn(5) ? 400 : 30);

    ASSERT_TRUE(
        ExpectAgreement(repo, history.NextPack(commits, RandomHistory::Fault::kNone), piece));
    const auto fault = static_cast<RandomHistory::Fault>(prng.Below(4));
    const std::string thin = history.NextPack(commits, fault);
    for (int attempt = 0; attempt < 3; ++attempt) {
      ExpectAgreement(repo, Damaged(thin, prng), piece);
    }
    EXPECT_TRUE(ExpectAgreement(repo, thin, piece) || fault != RandomHistory::Fault::kNone);
  }
}

// libdeflate takes the symbol 286 for a length of 258. No client could read such an object.
TEST_P(IndexLikeGitTest, AStreamThatOnlyLibdeflateReadsIsRefused) {
  const std::string stream = HexDecode("78014b1c0300d9a86224").value();
  git::GitRepo repo(GetParam());
  for (const std::uint32_t small_max : {100U, 0U}) {
    options_.unpack_objects_max = small_max;
    Reopen();
    EXPECT_FALSE(
        ExpectAgreement(repo, git::SealPack(GetParam(), 1, git::EntryHead(3, 259) + stream), 700));
  }
}

INSTANTIATE_TEST_SUITE_P(Formats, IndexLikeGitTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects
