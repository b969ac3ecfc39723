#include "query/testing/random_history.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "base/testing/seeds.h"

namespace quorate::query {
namespace {

// Some are a file in one commit and a folder in another. Some sort between the two.
const Strings& HistoryPaths() {
  static const Strings paths = {"a",       "a.c",       "a/b",       "a/c/d",
                                "a0",      "b",         "dir/x",     "dir/y",
                                "dir/sub", "dir/sub/z", "dir/sub.h", "\xc3\xa9 x"};
  return paths;
}

template <class Files>
void PutFile(Files& files, const std::string& path, typename Files::mapped_type file) {
  std::erase_if(files, [&path](const auto& other) {
    return other.first.starts_with(path + "/") || path.starts_with(other.first + "/");
  });
  files[path] = std::move(file);
}

}  // namespace

RandomHistory::RandomHistory(std::uint64_t seed)
    : seed_(seed),
      format_(seed % 2 == 0 ? git::ObjectFormat::kSha256 : git::ObjectFormat::kSha1),
      random_(seed),
      test_(MakeStream(), format_) {
}

std::string RandomHistory::AnyPathspec() {
  return Below(3) == 0 ? AnyOf({"dir", "dir/", "a/", "dir/sub/", ".", "none", "./dir//x", "a/c"})
                       : AnyOf(HistoryPaths());
}

std::int64_t RandomHistory::DateOf(std::size_t number) {
  const std::size_t kind = seed_ % 3;
  return 1'600'000'000 + static_cast<std::int64_t>(kind == 0   ? number
                                                   : kind == 1 ? number / 8
                                                               : number + Below(25));
}

std::string RandomHistory::MakeStream() {
  std::string stream;
  std::vector<Files> trees;
  for (std::size_t number = 0; number < kCommits; ++number) {
    stream += MakeCommit(number, trees);
  }
  const auto from_any = [this] { return "\nfrom :" + std::to_string(1 + Below(kCommits)) + "\n"; };
  for (int number = 0; number < 12; ++number) {
    stream += (number % 2 == 0 ? "tag v1." : "reset refs/tags/v1.") + std::to_string(number);
    stream += from_any();
    if (number % 2 == 0) {
      stream += "tagger T <t@example.com> " + std::to_string(AnyDate()) + " +0000\ndata 0\n";
    }
  }
  for (const char* const name : {"heads/both", "tags/both", "heads/Topic/one", "heads/topic/two",
                                 "remotes/origin/HEAD", "merge-requests/1/head"}) {
    stream += std::string("reset refs/") + name + from_any();
  }
  return stream + "reset refs/heads/main\nfrom :" + std::to_string(kCommits) + "\n";
}

std::string RandomHistory::MakeCommit(std::size_t number, std::vector<Files>& trees) {
  std::string stream = "commit refs/heads/c" + std::to_string(number);
  stream += "\nmark :" + std::to_string(number + 1);
  stream += "\nauthor A <a@example.com> " + std::to_string(AnyDate()) + " +0100";
  stream += "\ncommitter C <c@example.com> " + std::to_string(DateOf(number)) + " +0000\n";
  stream += DataCommand("commit " + std::to_string(number) + "\n");
  std::vector<std::size_t> parents;
  const bool is_root = number == 0 || Below(30) == 0;
  const std::size_t may_merge = is_root ? 0 : Below(2);
  for (std::size_t left = is_root ? 0 : 1 + may_merge * Below(3); left > 0; --left) {
    const std::size_t parent = number - 1 - Below(std::min<std::size_t>(number, 6));
    if (std::ranges::count(parents, parent) == 0) {
      stream += (parents.empty() ? "from :" : "merge :") + std::to_string(parent + 1) + "\n";
      parents.push_back(parent);
    }
  }
  Files files = parents.empty() ? Files() : trees[parents[Below(parents.size())]];
  for (const std::size_t parent : parents) {
    for (const auto& [path, file] : trees[parent]) {
      if (Below(3) == 0) {
        PutFile(files, path, file);
      }
    }
  }
  for (std::size_t left = parents.empty() ? 8 : Below(4); left > 0; --left) {
    ChangeOne(files);
  }
  stream += "deleteall\n";
  for (const auto& [path, file] : files) {
    const char digit = static_cast<char>('1' + file.content.size() % 9);
    stream += "M " + file.mode + " ";
    stream += file.mode == "160000" ? std::string(git::HexSize(format_), digit) + " " + path + "\n"
                                    : "inline " + path + "\n" + DataCommand(file.content);
  }
  trees.push_back(std::move(files));
  return stream;
}

void RandomHistory::ChangeOne(Files& files) {
  std::string path = AnyOf(HistoryPaths());
  File file = files.contains(path) ? files[path] : File{"100644", ""};
  const std::size_t kind = Below(12);
  if (kind < 4 && files.erase(path) > 0) {
    if (kind == 0) {
      return;
    }
    path = AnyOf(HistoryPaths());
    file.content = kind == 1 ? Edited(file.content) : file.content;
  } else if (kind == 4) {
    file.mode = AnyOf({"100644", "100755", "120000", "160000"});
  } else {
    file.content = Edited(file.content);
  }
  PutFile(files, path, std::move(file));
}

std::string RandomHistory::Edited(const std::string& content) {
  const auto any_line = [this] {
    const std::string number = std::to_string(Below(50));
    return AnyOf({"", "}", "int f" + number + "() {", "  call(" + number + ");", "  return;",
                  "\treturn; ", "  if (a  b) {", "  if (a b) {", "  }", "label" + number + ": \r"});
  };
  std::string edited;
  for (const std::string& line : content.empty() ? Strings(Below(40)) : LinesIn(content)) {
    edited += content.empty() || Below(12) == 0 ? any_line() + "\n" : "";
    edited += content.empty() || Below(12) == 0 ? "" : line + "\n";
  }
  const std::string nul(Below(40) == 0 ? 1 : 0, '\0');
  return edited + (Below(6) == 0 ? "no end" : "") + nul;
}

std::string DataCommand(const std::string& bytes) {
  return "data " + std::to_string(bytes.size()) + "\n" + bytes + "\n";
}

void ForEachHistory(const std::function<void(RandomHistory&)>& check) {
  const Seeds seeds = ChooseSeeds(1, 3);
  for (std::uint64_t seed = seeds.first; seed < seeds.end() && !::testing::Test::HasFailure();
       ++seed) {
    SCOPED_TRACE("QUORATE_SEED=" + std::to_string(seed));
    RandomHistory history(seed);
    check(history);
  }
}

}  // namespace quorate::query
