// CommitGraph: reads a chain of commit-graph files (gitformat-commit-graph). They have the parents,
// tree and date of commits, so that a walk need not inflate the commits.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "git/object/object_id.h"
#include "git/object/parsed_object.h"
#include "git/pack/name_table.h"

namespace quorate::git {

// Pure. Borrows the bytes of its files, and never reads beyond them. Does not verify their checksums.
class CommitGraph {
 public:
  explicit CommitGraph(ObjectFormat format) : format_(format) {}

  // Adds the next file of the chain. Returns false if it is malformed, or builds on other files.
  bool Add(std::string_view file);

  // Returns nullopt if no file has the commit, or its record is malformed.
  std::optional<CommitLinks> Find(const ObjectId& id) const;

 private:
  struct Layer {
    NameTable names;
    std::string_view records;
    std::string_view edges;  // The further parents of commits with more than two.
  };

  std::optional<CommitLinks> Read(const Layer& layer, std::uint32_t position) const;
  bool AddParent(std::uint32_t number, CommitLinks& commit) const;

  const ObjectFormat format_;
  std::vector<Layer> layers_;  // The base first.
  std::string checksums_;      // Of their files.
};

}  // namespace quorate::git
