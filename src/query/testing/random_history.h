// RandomHistory: commits with merges, several roots, renames and changes of types. A seed decides everything.
//
// The seed also picks the object format, and whether dates rise, are often equal, or are skewed. Commit N is on the branch
// "cN", and the last one also on "main". The tags "v1.0" to "v1.11" name random commits, and the even ones are annotated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "query/testing/test_repo.h"

namespace quorate::query {

class RandomHistory {
 public:
  static constexpr std::size_t kCommits = 40;

  explicit RandomHistory(std::uint64_t seed);

  TestRepo& test() { return test_; }
  Repo& repo() { return test_.repo(); }
  // The lines of the output of `git ARGUMENTS...`, whatever its status.
  Strings Git(const Strings& arguments) { return LinesIn(test_.git().Run(arguments).out); }

  std::size_t Below(std::size_t end) { return random_() % end; }
  std::string AnyOf(const Strings& choices) { return choices[Below(choices.size())]; }
  std::string AnyBranch() { return "c" + std::to_string(Below(kCommits)); }
  std::string AnyPathspec();
  std::int64_t AnyDate() { return DateOf(Below(kCommits)); }

 private:
  struct File {
    std::string mode;
    std::string content;
  };
  using Files = std::map<std::string, File>;

  std::string MakeStream();
  std::string MakeCommit(std::size_t number, std::vector<Files>& trees);
  std::int64_t DateOf(std::size_t number);
  void ChangeOne(Files& files);
  std::string Edited(const std::string& content);

  const std::uint64_t seed_;
  const git::ObjectFormat format_;
  std::mt19937_64 random_;
  TestRepo test_;
};

// The command of `git fast-import` that carries these bytes.
std::string DataCommand(const std::string& bytes);

// Runs `check` on one history for each seed, until a check has failed.
void ForEachHistory(const std::function<void(RandomHistory&)>& check);

}  // namespace quorate::query
