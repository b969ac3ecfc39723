// This file provides in-memory histories and a parser of answers, for the tests of FetchAnswer.
#pragma once

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/object_check.h"
#include "git/pack/pack_reader.h"
#include "git/protocol/pkt_line.h"
#include "git/testing/checked_object.h"
#include "git/testing/pack_builder.h"
#include "objects/fetch_answer.h"
#include "objects/testing/memory_source.h"

namespace quorate::objects::fetch_world {

// Files maps a path, such as "file" or "directory/file", to the file's content.
using Files = std::map<std::string, std::string>;

// Objects keeps objects in memory. It serves them as a FetchSource, and as a pack against which Git can validate
// answers.
class Objects {
 public:
  explicit Objects(git::ObjectFormat format = git::ObjectFormat::kSha1)
      : format_(format), builder_(format) {}

  git::ObjectId Add(git::ObjectType type, const std::string& content) {
    const git::ObjectId id = git::IdOf(format_, type, content);
    if (objects_.emplace(id, git::Object{type, content}).second) {
      builder_.Add(type, content);
    }
    return id;
  }
  git::ObjectId Tree(const Files& files) {
    std::map<std::string, Files> directories;
    std::vector<git::TreeItem> items;
    for (const auto& [path, content] : files) {
      const std::size_t slash = path.find('/');
      if (slash != std::string::npos) {
        directories[path.substr(0, slash)][path.substr(slash + 1)] = content;
      } else if (content == "submodule") {
        items.push_back({"160000", path, unknown()});
      } else {
        items.push_back({"100644", path, Add(git::ObjectType::kBlob, content)});
      }
    }
    for (const auto& [name, below] : directories) {
      items.push_back({"40000", name, Tree(below)});
    }
    std::ranges::sort(items, {}, &git::TreeItem::name);
    return Add(git::ObjectType::kTree, git::TreeContent(items));
  }
  git::ObjectId Commit(const Files& files, const std::vector<git::ObjectId>& parents, int date) {
    return Add(
        git::ObjectType::kCommit,
        git::CommitContent({.tree = Tree(files),
                            .parents = parents,
                            .message = "commit " + std::to_string(commits_++) + "\n",
                            .identity = "A <a@example.com> " + std::to_string(date) + " +0000"}));
  }
  git::ObjectId Tag(const git::ObjectId& target, git::ObjectType type, const std::string& name) {
    return Add(git::ObjectType::kTag,
               git::TagContent({.target = target, .type = type, .name = name}));
  }

  const git::Object& At(const git::ObjectId& id) const { return objects_.at(id); }
  std::string Pack() const { return builder_.Finish(); }

  git::ObjectId unknown() const {
    return *git::ObjectId::FromHex(format_, std::string(git::HexSize(format_), '7'));
  }

  int reads = 0;  // Counts the reads of all sources.
  std::unique_ptr<FetchSource> NewSource() {
    return std::make_unique<MemorySource>(objects_, reads);
  }

  // Returns the objects `open` and all that they reach, except through the parents of `shallow` commits.
  std::set<git::ObjectId> Closure(std::vector<git::ObjectId> open,
                                  const std::set<git::ObjectId>& shallow = {}) const {
    std::set<git::ObjectId> closure;
    while (!open.empty()) {
      const git::ObjectId id = open.back();
      open.pop_back();
      const auto at = objects_.find(id);
      if (at == objects_.end() || !closure.insert(id).second) {
        continue;
      }
      const git::CheckedObject checked =
          git::CollectFindings(id, at->second.type, at->second.content, git::FsckLevels()).value();
      for (const git::Reference& reference : checked.references) {
        if (reference.type != git::ObjectType::kCommit || !shallow.contains(id)) {
          open.push_back(reference.id);
        }
      }
    }
    return closure;
  }
  std::set<git::ObjectId> CommitsOf(const std::set<git::ObjectId>& ids) const {
    std::set<git::ObjectId> commits;
    for (const git::ObjectId& id : ids) {
      if (At(id).type == git::ObjectType::kCommit) {
        commits.insert(id);
      }
    }
    return commits;
  }

 private:
  const git::ObjectFormat format_;
  std::map<git::ObjectId, git::Object> objects_;
  git::PackBuilder builder_;
  int commits_ = 0;
};

inline std::set<git::ObjectId> Without(const std::set<git::ObjectId>& all,
                                       const std::set<git::ObjectId>& some) {
  std::set<git::ObjectId> rest;
  std::ranges::set_difference(all, some, std::inserter(rest, rest.end()));
  return rest;
}

// History is a random history. Its commits change some files of their first parent, and its merges take each file from
// either parent.
struct History {
  struct Shape {
    bool merges = true;
    bool deletes = true;
    // If true, commit dates are arbitrary. Otherwise some are equal, but none decreases.
    bool skewed = false;
  };

  History(Objects& objects, std::mt19937& random, Shape shape, std::size_t count) {
    const auto below = [&random](std::size_t n) { return static_cast<std::size_t>(random() % n); };
    const auto new_content = [&] {
      // The content is long enough that deltas save space.
      std::string content = "content " + std::to_string(unique++) + "\n";
      for (int line = 0; line < 40; ++line) {
        content += "line " + std::to_string(line * line) + "\n";
      }
      return content;
    };
    for (std::size_t i = 0; i < count; ++i) {
      std::vector<std::size_t> parents;
      Files changed;
      if (i > 0) {
        parents.push_back(i - 1 - below(std::min<std::size_t>(i, 4)));
        changed = files[parents[0]];
      }
      if (shape.merges && i > 1 && below(3) == 0) {
        const std::size_t other = i - 1 - below(std::min<std::size_t>(i, 8));
        if (other != parents[0]) {
          parents.push_back(other);
        }
      }
      if (parents.size() == 2) {
        for (const auto& [path, content] : files[parents[1]]) {
          if (below(2) == 0 || !changed.contains(path)) {
            changed[path] = content;
          }
        }
      }
      for (std::size_t changes = below(4); changes > 0; --changes) {
        const std::string path = std::string(below(4) == 0   ? ""
                                             : below(2) == 0 ? "x/"
                                                             : "y/") +
                                 "file" + std::to_string(below(5));
        if (shape.deletes && below(4) == 0) {
          changed.erase(path);
        } else {
          changed[path] = below(10) == 0 && path.front() == 'f' ? "submodule" : new_content();
        }
      }
      std::vector<git::ObjectId> parent_ids;
      parent_ids.reserve(parents.size());
      for (const std::size_t parent : parents) {
        parent_ids.push_back(commits[parent]);
      }
      const int date = 1000 + static_cast<int>(shape.skewed ? below(50) : i / 3);
      commits.push_back(objects.Commit(changed, parent_ids, date));
      files.push_back(std::move(changed));
    }
  }

  std::vector<git::ObjectId> Some(std::mt19937& random, std::size_t count) const {
    std::vector<git::ObjectId> some;
    some.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
      some.push_back(commits[random() % commits.size()]);
    }
    return some;
  }

  int unique = 0;
  std::vector<git::ObjectId> commits;
  std::vector<Files> files;
};

inline Result<std::string> WholeAnswer(Result<std::unique_ptr<FetchAnswer>> planned,
                                       std::size_t piece_bytes = 1 << 20) {
  const std::unique_ptr<FetchAnswer> answer = QUORATE_TRY(std::move(planned));
  std::string body;
  while (!answer->done()) {
    body += QUORATE_TRY(answer->Next(piece_bytes));
  }
  return body;
}

struct Answer {
  std::string head;  // The packets before the pack, except those about shallow commits.
  std::set<git::ObjectId> shallow;
  std::set<git::ObjectId> unshallow;
  std::string pack;
  std::set<git::ObjectId> sent;
};

// Parses the answer to a fetch. Deltas may build on objects that `find_base` returns.
inline Answer Parse(std::string_view body, git::ObjectFormat format = git::ObjectFormat::kSha1,
                    const git::FindBase& find_base = nullptr) {
  Answer answer;
  while (!body.empty() && !body.starts_with("PACK")) {
    const std::string_view before = body;
    std::string_view line = git::TakePacket(body).value()->payload;
    if (line.starts_with('\1') || line.starts_with('\2')) {
      answer.pack += line.front() == '\1' ? line.substr(1) : "";
    } else if (line.starts_with("shallow ") || line.starts_with("unshallow ")) {
      const git::ObjectId id =
          git::ObjectId::FromHex(format, line.substr(line.find(' ') + 1, git::HexSize(format)))
              .value();
      (line.front() == 's' ? answer.shallow : answer.unshallow).insert(id);
    } else {
      answer.head += before.substr(0, before.size() - body.size());
    }
  }
  answer.pack += body;
  if (!answer.pack.empty()) {
    const git::PackReadLimits limits{.objects_max = 100'000, .memory_bytes_max = 64 << 20};
    const auto objects = git::ReadPack(format, answer.pack, limits, find_base);
    for (const git::UnpackedObject& object : objects.value()) {
      answer.sent.insert(object.id);
    }
  }
  return answer;
}

}  // namespace quorate::objects::fetch_world
