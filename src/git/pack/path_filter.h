// Changed-path filters (gitformat-commit-graph): for each commit, a Bloom filter of the files that differ from its first
// parent, and of their folders. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace quorate::git {

// The hashes of one path, which has no slash at either end.
class PathKey {
 public:
  explicit PathKey(std::string_view path);
  // The keys of a path and of the folders above it. Ignores a slash at the end. The top folder has no key.
  static std::vector<PathKey> WithFolders(std::string_view path);

 private:
  friend class PathFilter;

  struct Hashes {
    std::uint32_t first;
    std::uint32_t stride;

    friend bool operator==(const Hashes&, const Hashes&) = default;
  };
  static Hashes Hash(std::string_view path, bool extends_sign);

  Hashes of_unsigned_;
  Hashes of_signed_;  // They differ only for a path beyond ASCII.
};

// The filter of one commit. Borrows its bytes.
class PathFilter {
 public:
  // Empty `bits` stand for a filter that was not computed.
  PathFilter(std::string_view bits, std::uint32_t version, std::uint32_t probes)
      : bits_(bits), version_(version), probes_(probes) {}

  // False: the commit does not change the path. True proves nothing.
  bool MayHave(const PathKey& key) const;
  bool MayHaveAll(const std::vector<PathKey>& keys) const;

 private:
  bool HasBits(PathKey::Hashes hashes) const;

  std::string_view bits_;
  std::uint32_t version_;
  std::uint32_t probes_;  // The number of bits that a path sets.
};

}  // namespace quorate::git
