// A segment has some successive changes of a repository: a file with lines, and a pack with the objects that
// they brought. A base is a segment with the whole state at one change. docs/formats/archive.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/words.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository_identity.h"
#include "git/object/object_id.h"
#include "txn/changes.h"

namespace quorate::archive {

// The changes after one LSN, up to another.
struct SegmentRange {
  Lsn after;
  Lsn last;

  // "00000000000000000017-00000000000000000042"
  std::string ToString() const;
  static std::optional<SegmentRange> Parse(std::string_view text);
};

// What the name of a segment, or of its pack or claim, says.
struct SegmentName {
  enum class Kind : std::uint8_t { kChanges, kBase, kPack, kClaim };

  SegmentRange range{};
  Kind kind = Kind::kChanges;
  std::uint32_t timeline = 1;
  std::int64_t written = 0;  // Seconds since 1970. 0: the name is of format 1, without a timeline.
  std::string tag{};         // Of a segment, DigestOfFile(). Otherwise a random text.
  std::uint64_t bytes =
      0;  // Not part of the name: of the packs of a segment, if the listing has sizes.

  bool is_segment() const { return kind == Kind::kChanges || kind == Kind::kBase; }
  bool is_base() const { return kind == Kind::kBase; }
  // A restore can begin with it.
  bool is_start() const { return range.after == Lsn{}; }

  std::string ToString() const;
  static std::optional<SegmentName> Parse(std::string_view text);
};

// A pack of another repository, on whose objects a fork builds.
struct SharedPack {
  std::string path;  // Within the archive.
  std::string digest;
};

struct Segment {
  std::string repository{};  // Its name.
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  SegmentRange range{};
  std::string pack_file{};    // Beside this segment; empty: there is none.
  std::string pack_digest{};  // SHA-256 in hexadecimal.
  std::vector<txn::CommittedChange> changes{};
  // What the references are after the last change, as DigestOfRefs() has it.
  std::string refs_digest{};

  // Format 1 has none of the following.
  std::uint32_t timeline = 1;  // 0: the segment was read from a file of format 1.
  std::int64_t since =
      0;                 // From when on this timeline is the repository's history, in microseconds.
  std::uint64_t id = 0;  // cluster::RepositoryIdentity::random
  Predecessor follows{};
  std::map<Lsn, std::vector<std::string>> push_options{};
  std::set<git::ObjectId>
      lacking{};  // Values of references whose objects were removed before they were archived.
  std::vector<SharedPack> needs{};      // In the order in which they build on each other.
  std::vector<git::ObjectId> shared{};  // What `needs` has, with all that it reaches.
  std::string claim_file{};  // Beside this segment (lfs_copies.h); empty: it adds no LFS file.
  std::string claim_digest{};
  std::set<std::string>
      lacking_lfs{};  // Keys of LFS files that were removed before they were archived.

  // Not encoded: the second in its name, if it was read from an archive; 0: unknown.
  std::int64_t written_unix_micros = 0;

  // Whether the archive has the objects of a value.
  bool Has(const std::optional<txn::RefValue>& value) const {
    return !value || !value->symref.empty() || !lacking.contains(value->id);
  }
  // A partition number alone may have been handed out twice. Format 1 has only the name.
  bool IsOf(std::string_view name, const cluster::RepositoryIdentity& identity) const {
    return id == 0 ? repository == identity.NameInSegments(name) : id == identity.random;
  }

  // REQUIRES: `timeline` is not 0.
  std::string Encode() const;
  // kCorruption: the bytes are damaged, or of a newer release.
  static Result<Segment> Decode(std::string_view bytes);
};

// In hexadecimal. `snapshot` has the repository.
Result<std::string> DigestOfRefs(const txn::Snapshot& snapshot, RepositoryId repository);

}  // namespace quorate::archive
