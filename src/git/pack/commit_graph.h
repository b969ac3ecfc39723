// CommitGraph: reads a chain of commit-graph files (gitformat-commit-graph). They have the parents,
// tree and date of commits, so that a walk need not inflate the commits. Their changed-path filters spare it most trees.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "git/object/object_id.h"
#include "git/object/parsed_object.h"
#include "git/pack/name_table.h"

namespace quorate::git {

class PathFilter;

// Pure. Borrows the bytes of its files, and never reads beyond them. Does not verify their checksums.
class CommitGraph {
 public:
  using MayChange = std::function<bool(const PathFilter&)>;

  explicit CommitGraph(ObjectFormat format) : format_(format) {}

  // Adds the next file of the chain. Returns false if it is malformed, or builds on other files.
  // `has_failed` reports whether a read of its bytes has returned zeros in their place.
  bool Add(std::string_view file, std::function<bool()> has_failed = {});

  std::uint64_t commits() const { return commits_; }
  // How many of them have a changed-path filter.
  std::uint64_t filters() const { return filters_; }

  // Returns nullopt if no file has the commit, or its record is malformed.
  std::optional<CommitLinks> Find(const ObjectId& id) const;

  // Follows first parents from `id`, past at most `commits_max` commits that are not older than `date_min` and whose
  // filter `may_change` rejects. Returns the first commit that it has not passed, which may be `id`.
  ObjectId SkipUnchanged(const ObjectId& id, const MayChange& may_change, std::uint64_t date_min,
                         std::uint32_t commits_max) const;

 private:
  struct Layer {
    NameTable names;
    std::string_view records;
    std::string_view edges;  // The further parents of commits with more than two.
    std::function<bool()> has_failed;
    std::string_view filter_ends{};  // Empty if the file has no usable filters.
    std::string_view filter_bits{};
    std::uint32_t filter_version = 0;
    std::uint32_t filter_probes = 0;

    void SetFilters(std::string_view index, std::string_view data);
    std::string_view FilterAt(std::uint32_t position) const;
  };
  struct Place {
    const Layer* layer = nullptr;  // Null: the graph lacks the commit.
    std::uint32_t position = 0;
  };

  Place PlaceOf(const ObjectId& id) const;
  Place PlaceOf(std::uint32_t number) const;
  std::optional<CommitLinks> Read(const Layer& layer, std::uint32_t position) const;
  bool AddParent(std::uint32_t number, CommitLinks& commit) const;

  const ObjectFormat format_;
  std::vector<Layer> layers_;  // The base first.
  std::string checksums_;      // Of their files.
  std::uint64_t commits_ = 0;
  std::uint64_t filters_ = 0;
};

}  // namespace quorate::git
