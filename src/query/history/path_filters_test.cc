// Changed-path filters spare reads, and change no answer.
#include <gtest/gtest.h>

#include <random>

#include "base/testing/seeds.h"
#include "git/testing/pack_builder.h"
#include "query/history/last_commits.h"
#include "query/history/walk.h"
#include "query/processes/git_tools.h"
#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

constexpr std::size_t kSparseCommits = 150;

// Bytes beyond ASCII are at each place of a block of the hash, and of its tail.
Strings SparsePaths() {
  return {"a",     "é",     "aé",    "abé",       "abcé",     "日本語.txt",
          "dir/x", "dir/ü", "dür/x", "dür/süb/€", "dür/süb/y"};
}

// Few commits change each path, and one has too many changes for a filter. Dates rise, tie or are skewed.
std::string MakeSparseHistory(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  const Strings paths = SparsePaths();
  std::string stream;
  const auto put = [&](const std::string& path) {
    stream +=
        "M 100644 inline " + path + "\ndata <<END\n" + std::to_string(random() % 3) + "\nsame\n";
    stream += std::to_string(random() % 3) + "\nEND\n";
  };
  for (std::size_t n = 1; n <= kSparseCommits; ++n) {
    const std::size_t date = seed % 3 == 0 ? n : seed % 3 == 1 ? n / 4 : n + random() % 20;
    stream += "commit refs/heads/c" + std::to_string(n) + "\nmark :" + std::to_string(n);
    stream += "\ncommitter C <c@example.com> " + std::to_string(1000 + date) + " +0000\n";
    stream += "data <<END\n" + std::to_string(n) + "\nEND\n";
    const bool is_root = n == 1 || n == 20;
    std::size_t parent = n - 1 - (n > 3 ? random() % 3 : 0);
    stream += is_root ? "" : "from :" + std::to_string(parent) + "\n";
    while (!is_root && parent > 5 && random() % 4 == 0) {
      parent -= 1 + random() % 5;
      stream += "merge :" + std::to_string(parent) + "\n";
    }
    for (const std::string& path : paths) {
      if (is_root || random() % 10 == 0) {
        put(path);
      }
    }
    for (int file = 0; n == kSparseCommits - 30 && file < 520; ++file) {
      put("many/" + std::to_string(file));
    }
  }
  return stream + "reset refs/heads/main\nfrom :" + std::to_string(kSparseCommits) + "\n";
}

struct PathQuestion {
  Strings for_git;
  std::function<Strings()> ask;
};

PathQuestion AskHistory(Repo& repo, const Strings& revisions, const WalkOptions& options) {
  Strings arguments = {"rev-list", "--max-age=" + std::to_string(options.since.value_or(0))};
  arguments.insert(arguments.end(), options.first_parent ? 1 : 0, "--first-parent");
  arguments.insert(arguments.end(), revisions.begin(), revisions.end());
  return {options.paths.Around(arguments), [&repo, revisions, options] {
            Strings ids;
            WalkCommits(repo, ParseRevisions(repo, revisions).value(), options,
                        [&ids](const Walked& walked) {
                          ids.push_back(walked.id.ToHex());
                          return Ok();
                        })
                .value();
            return ids;
          }};
}

PathQuestion AskBlame(TestRepo& test, const std::string& branch, const std::string& path) {
  return {{"blame", "--porcelain", branch, "--", path}, [&test, branch, path] {
            std::string text;
            Blame(test.repo(), {.tips = {{.id = test.Branch(branch)}}}, {.path = path},
                  [&text](std::string_view bytes) {
                    text += bytes;
                    return Ok();
                  })
                .value();
            return LinesIn(text);
          }};
}

void AskLastCommits(TestRepo& test, const std::string& folder,
                    std::vector<PathQuestion>& questions) {
  const ObjectId tree = FindEntry(test.repo(), test.TreeOf("main"), folder).value().value().id;
  const std::vector<Entry> entries = ListFolder(test.repo(), tree, folder).value();
  for (std::size_t i = 0; i < entries.size(); ++i) {
    questions.push_back(
        {{"rev-list", "-1", "main", "--", entries[i].path}, [&test, entries, i] {
           return Strings{
               FindLastCommits(test.repo(), test.Branch("main"), entries).value()[i].ToHex()};
         }});
  }
}

std::vector<PathQuestion> ChoosePathQuestions(TestRepo& test, std::uint64_t seed) {
  std::mt19937_64 random(seed);
  const auto any_branch = [&random] { return "c" + std::to_string(1 + random() % kSparseCommits); };
  Strings paths = SparsePaths();
  std::vector<PathQuestion> questions;
  for (const std::string folder : {"", "dür", "dür/süb"}) {
    AskLastCommits(test, folder, questions);
    const std::string& path = paths[random() % paths.size()];
    questions.push_back(AskBlame(test, any_branch(), path));
  }
  paths.insert(paths.end(), {"dür", "dür/süb/", "many/7", "none", "."});
  for (const std::string& path : paths) {
    WalkOptions options{.paths = {.patterns = {path}}};
    questions.push_back(AskHistory(test.repo(), {"main", "c120", any_branch()}, options));
    options.first_parent = random() % 3 == 0;
    options.since = static_cast<std::int64_t>(990 + random() % 40);
    options.paths.patterns.push_back(paths[random() % paths.size()]);
    questions.push_back(
        AskHistory(test.repo(), {random() % 3 == 0 ? any_branch() + "..main" : "main"}, options));
  }
  return questions;
}

void CompareWithAndWithoutFilters(std::uint64_t seed) {
  TestRepo test(MakeSparseHistory(seed),
                seed % 2 == 0 ? git::ObjectFormat::kSha256 : git::ObjectFormat::kSha1);
  const std::vector<PathQuestion> questions = ChoosePathQuestions(test, seed);
  std::map<Strings, Strings> of_git;
  for (const PathQuestion& question : questions) {
    of_git[question.for_git] = LinesIn(test.git().Output(question.for_git));
  }
  const auto compare = [&](const char* graph) {
    const int before = test.reads();
    for (const PathQuestion& question : questions) {
      EXPECT_EQ(question.ask(), of_git[question.for_git])
          << graph << ::testing::PrintToString(question.for_git);
    }
    return test.reads() - before;
  };
  const int reads_without = compare("no graph");
  test.WriteGraph("c40", {"--split=no-merge"});
  test.WriteGraph("c80", {"--split=no-merge", "--changed-paths", "--max-new-filters=10"});
  test.WriteGraph("c140", {"--split=no-merge", "--changed-paths"});
  compare("some filters");
  test.WriteGraph("--all", {"--split=replace", "--changed-paths"});
  EXPECT_LT(compare("all filters"), reads_without);
}

TEST(PathFiltersTest, AnswersAreThoseOfGitWithAllSomeOrNoFilters) {
  const Seeds seeds = ChooseSeeds(1, 3);
  for (std::uint64_t seed = seeds.first; seed < seeds.end() && !HasFailure(); ++seed) {
    SCOPED_TRACE("QUORATE_SEED=" + std::to_string(seed));
    CompareWithAndWithoutFilters(seed);
  }
}

TEST(PathFiltersTest, ALongUnchangedStretchIsNotRead) {
  std::string stream = CommitOfFiles({{"dür/quiet", "text"}});
  for (int i = 0; i < 1100; ++i) {
    stream += CommitOfFiles({{"busy", std::to_string(i % 2)}});
  }
  TestRepo test(stream);
  test.WriteGraph("main", {"--split", "--changed-paths"});
  std::vector<PathQuestion> questions = {
      AskHistory(test.repo(), {"main"}, {.paths = {.patterns = {"dür/quiet"}}}),
      AskBlame(test, "main", "dür/quiet")};
  AskLastCommits(test, "", questions);
  AskLastCommits(test, "dür", questions);
  for (const PathQuestion& question : questions) {
    const int before = test.reads();
    EXPECT_EQ(question.ask(), LinesIn(test.git().Output(question.for_git)));
    EXPECT_LT(test.reads() - before, 30) << ::testing::PrintToString(question.for_git);
  }
}

TEST(PathFiltersTest, AnEmptyFolderKeepsItsLastCommit) {
  TestRepo test(CommitOfFiles({{"file", "text"}}));
  Repo& repo = test.repo();
  const auto write = [&](ObjectType type, const std::string& content) {
    test.git().WriteLiterally(type, content);
    return repo.objects().Write(type, content).value();
  };
  const ObjectId tree =
      write(ObjectType::kTree, git::TreeContent({{"40000", "empty", repo.empty_tree()}}));
  const ObjectId commit = write(
      ObjectType::kCommit, git::CommitContent({.tree = tree, .parents = {test.Branch("main")}}));
  test.WriteGraph(commit.ToHex(), {"--split", "--changed-paths"});
  EXPECT_EQ(FindLastCommits(repo, commit, ListFolder(repo, tree, "").value()).value(),
            std::vector{commit});
}

}  // namespace
}  // namespace quorate::query
