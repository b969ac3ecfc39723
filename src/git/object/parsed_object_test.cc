// Compares what we read from odd objects with what Git reads.
#include "git/object/parsed_object.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <fstream>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "base/testing/seeds.h"
#include "git/object/link_scanner.h"
#include "git/object/tree_diff.h"
#include "git/testing/git_repo.h"
#include "git/testing/pack_builder.h"

namespace quorate::git {
namespace {

class OddObjectTest : public ::testing::TestWithParam<ObjectFormat> {
 protected:
  void ForEachSeed(const std::function<void()>& check) {
    const Seeds seeds = ChooseSeeds(GetParam() == ObjectFormat::kSha1 ? 1 : 1001, 100);
    for (std::uint64_t seed = seeds.first; seed < seeds.end() && !HasFailure(); ++seed) {
      SCOPED_TRACE(fmt::format("QUORATE_SEED={}", seed));
      prng_ = Prng(seed);
      check();
    }
  }

  std::string Any(const std::vector<std::string>& choices) {
    return choices[prng_.Below(choices.size())];
  }

  std::string IdLine(const std::string& key, const ObjectId& id) {
    std::string hex = id.ToHex();
    if (prng_.OneIn(4)) {
      std::ranges::transform(hex, hex.begin(), [](char c) { return std::toupper(c); });
    }
    return key + " " + hex + (prng_.OneIn(20) ? Any({" \n", "\r\n", "0\n"}) : "\n");
  }

  std::string PersonLine(const std::string& key) {
    std::string line = key + Any({" Ann ", " Bob", " ", "  C D  ", " R. ", " a>b "});
    line += Any({"<a@x>", "<b@x>", "<c d>", "<>", "<a<b>", "<a> <b>", "<open", ""});
    line += Any({" 1700000000", " 7", "8", "  009", " 0", " -1", " 99999999999999999999", " x"});
    return line + Any({" +0100\n", " -0000\n", " +1\n", "\n", " +0100\r\n"});
  }

  // Further headers, and the message.
  std::string Tail() {
    std::string tail;
    while (!prng_.OneIn(3)) {
      tail += Any({IdLine("parent", root_), IdLine("tree", root_), IdLine("object", tree_),
                   PersonLine("author"), PersonLine("committer"), PersonLine("tagger"), "author\n",
                   "type blob\n", "encoding latin1\n", "encoding koi8-r\n",
                   "note a\n \n author X <x> 1 +0000\n", "\r\n"});
    }
    return tail + Any({"", "\n", "\ntext", "\na\n\nb\n", "\nauthor M <m> 1 +0000\nencoding m\n"});
  }

  // Its entries are in any order, and names may repeat.
  ObjectId OddTree(const std::vector<ObjectId>& folders, std::vector<TreeItem>& items) {
    std::erase_if(items, [this](const TreeItem&) { return prng_.OneIn(4); });
    while (!prng_.OneIn(4)) {
      TreeItem item{Any({"100644", "100755", "100664", "100610", "0100644", "120000", "120777",
                         "160000", "644", "140000"}),
                    Any({"a", "a.", "a0", "a b", "b", "\xff"}),
                    IdOf(GetParam(), ObjectType::kBlob, Any({"1", "2"}))};
      if (prng_.OneIn(3)) {
        item.mode = Any({"40000", "040000", "40755"});
        item.id = folders[prng_.Below(folders.size())];
      }
      items.insert(items.begin() + static_cast<int>(prng_.Below(items.size() + 1)), item);
    }
    const ObjectId id = git_.WriteLiterally(ObjectType::kTree, TreeContent(items));
    trees_[id] = TreeContent(items);
    return id;
  }

  static std::string Shown(const std::optional<ParsedPerson>& person) {
    if (!person || !person->email) {
      return "<>";
    }
    return fmt::format("{}<{}>", person->name.substr(0, person->name.find_last_not_of(' ') + 1),
                       *person->email);
  }

  static std::vector<ObjectId> Scanned(ObjectType type, std::string_view content) {
    std::vector<ObjectId> links;
    ForEachLink(GetParam(), type, content, [&links](const ObjectId& id) { links.push_back(id); });
    return links;
  }

  Prng prng_{0};
  GitRepo git_{GetParam()};
  std::map<ObjectId, std::string> trees_;
  const ObjectId tree_ = git_.WriteLiterally(ObjectType::kTree, "");
  const ObjectId root_ =
      git_.WriteLiterally(ObjectType::kCommit, CommitContent({.tree = tree_, .parents = {}}));
};

TEST_P(OddObjectTest, Commits) {
  ForEachSeed([this] {
    std::string content = IdLine("tree", tree_);
    while (prng_.OneIn(2)) {
      content += IdLine("parent", root_);
    }
    content += prng_.OneIn(6) ? "" : PersonLine("author");
    const std::string committer = prng_.OneIn(6) ? "" : PersonLine("committer");
    content += committer + Tail();
    SCOPED_TRACE(content);
    const GitOutcome shown = git_.Run({"rev-list", "--no-walk", "--timestamp", "--encoding=none",
                                       "--format=%T %P|%an<%ae>|%cn<%ce>|%e|%B|",
                                       git_.WriteLiterally(ObjectType::kCommit, content).ToHex()});

    const Result<ParsedCommit> commit = ParseCommit(GetParam(), content);
    ASSERT_EQ(static_cast<bool>(commit), shown.status == 0) << shown.err;
    if (!commit) {
      return;
    }
    std::vector<ObjectId> links = {commit->tree};
    std::string parents;
    for (const ObjectId& parent : commit->parents) {
      links.push_back(parent);
      parents += (parents.empty() ? "" : " ") + parent.ToHex();
    }
    EXPECT_EQ(Scanned(ObjectType::kCommit, content), links);
    const std::string ours =
        fmt::format("{} {}|{}|{}|{}|", commit->tree.ToHex(), parents, Shown(commit->Author()),
                    Shown(commit->Committer()), commit->Encoding());
    const std::string theirs = shown.out.substr(shown.out.find('\n') + 1);
    EXPECT_EQ(ours, theirs.substr(0, ours.size()));
    // Versions of Git differ for a commit without an empty line, and for a date after several '>'.
    if (content.contains("\n\n")) {
      EXPECT_EQ(fmt::format("{}{}|\n", ours, commit->Message()), theirs);
      EXPECT_TRUE(std::ranges::count(committer, '>') != 1 ||
                  commit->Date() == std::stoull(shown.out))
          << shown.out;
    }
  });
}

TEST_P(OddObjectTest, Tags) {
  ForEachSeed([this] {
    std::string content = IdLine("object", root_);
    content += prng_.OneIn(8) ? Any({"", "type Commit\n", "type commit \n"}) : "type commit\n";
    content += Any({"tag v1\n", "tag a b\n", "tag \n", "tag \xff\r\n", "tag\n"});
    content += Any({"tagger A <a@x> 1 +0000\n", "note\ntagger B C <b<c>\n", "tagger D <> x\n"});
    content += Tail();
    SCOPED_TRACE(content);
    std::ofstream(git_.path() + "/refs/tags/t")
        << git_.WriteLiterally(ObjectType::kTag, content).ToHex() << "\n";
    const GitOutcome shown =
        git_.Run({"for-each-ref",
                  "--format=%(object) %(type) %(tag)|%(taggername)%(taggeremail)|%(contents)"});

    const Result<ParsedTag> tag = ParseTag(GetParam(), content);
    ASSERT_EQ(static_cast<bool>(tag), shown.status == 0) << shown.err;
    if (tag) {
      EXPECT_EQ(fmt::format("{} {} {}|{}|{}\n", tag->target.ToHex(), TypeName(tag->type), tag->name,
                            Shown(tag->Tagger()), tag->Message()),
                shown.out);
      EXPECT_EQ(Scanned(ObjectType::kTag, content), std::vector{tag->target});
    }
  });
}

TEST_P(OddObjectTest, Trees) {
  ForEachSeed([this] {
    std::vector<TreeItem> items;
    std::string content = trees_[OddTree({tree_}, items)];
    if (prng_.OneIn(4)) {
      content += TreeContent({{Any({"", "8", "100644"}), Any({"", "z"}), root_}});
    }
    content.resize(prng_.OneIn(8) ? prng_.Below(content.size() + 1) : content.size());
    const GitOutcome shown =
        git_.Run({"ls-tree", "-z", git_.WriteLiterally(ObjectType::kTree, content).ToHex()});

    std::string ours;
    std::vector<ObjectId> links;
    for (std::string_view rest = content; !rest.empty();) {
      const Result<TreeEntry> entry = TakeTreeEntry(GetParam(), rest);
      if (!entry) {
        EXPECT_NE(shown.status, 0);
        return;
      }
      ours += fmt::format("{:06o} {} {}\t{}{}", CanonicalMode(entry->mode),
                          TypeName(entry->type().value_or(ObjectType::kCommit)), entry->id.ToHex(),
                          entry->name, '\0');
      links.insert(links.end(), entry->type() ? 1 : 0, entry->id);
    }
    EXPECT_EQ(ours, shown.out);
    EXPECT_EQ(Scanned(ObjectType::kTree, content), links);
  });
}

TEST_P(OddObjectTest, DifferencesOfTrees) {
  const FindTree find = [this](const ObjectId& id) {
    return std::optional(Object{ObjectType::kTree, trees_[id]});
  };
  ForEachSeed([&] {
    std::vector<TreeItem> items;
    std::vector<ObjectId> trees = {tree_};
    while (trees.size() < 4) {
      trees.push_back(OddTree(trees, items));
    }
    std::string ours;
    DiffBudget budget{1 << 20, 1 << 30, 1 << 20, 1 << 30};
    ASSERT_TRUE(DiffTrees(trees[2], trees[3], find, budget, [&ours](const FileChange& change) {
      ours += fmt::format("{}\t{}\n",
                          !change.before  ? 'A'
                          : !change.after ? 'D'
                                          : 'M',
                          change.path);
      return Ok();
    }));
    std::string theirs = git_.Run({"-c", "core.quotePath=false", "diff-tree", "-r", "--name-status",
                                   trees[2].ToHex(), trees[3].ToHex()})
                             .out;
    std::ranges::replace(theirs, 'T', 'M');
    EXPECT_EQ(ours, theirs);
  });
}

INSTANTIATE_TEST_SUITE_P(Formats, OddObjectTest,
                         ::testing::Values(ObjectFormat::kSha1, ObjectFormat::kSha256));

}  // namespace
}  // namespace quorate::git
