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

// A range of changes. It excludes the LSN `after` and includes `last`.
struct SegmentRange {
  Lsn after;
  Lsn last;

  // "00000000000000000017-00000000000000000042"
  std::string ToString() const;
  static std::optional<SegmentRange> Parse(std::string_view text);
};

// The parsed file name of a segment, or of its pack or claim.
struct SegmentName {
  enum class Kind : std::uint8_t { kChanges, kBase, kPack, kClaim };

  SegmentRange range{};
  Kind kind = Kind::kChanges;
  std::uint32_t timeline = 1;
  // The time of writing in seconds since 1970. It is 0 for a name of format 1, which has no
  // timeline either.
  std::int64_t written = 0;
  // DigestOfFile() for a segment, and a random text for a pack or claim.
  std::string tag{};
  // The size of the segment's pack, if the listing had sizes. It is not part of the name.
  std::uint64_t bytes = 0;

  bool is_segment() const { return kind == Kind::kChanges || kind == Kind::kBase; }
  bool is_base() const { return kind == Kind::kBase; }
  // Returns whether a restore can begin with this segment.
  bool is_start() const { return range.after == Lsn{}; }

  std::string ToString() const;
  static std::optional<SegmentName> Parse(std::string_view text);
};

// A pack of another repository, on whose objects a fork builds.
struct SharedPack {
  // The path of the pack within the archive.
  std::string path;
  std::string digest;
};

struct Segment {
  // The name of the repository.
  std::string repository{};
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  SegmentRange range{};
  // The name of the pack in the segment's folder, or empty if there is no pack.
  std::string pack_file{};
  std::string pack_digest{};  // SHA-256 in hexadecimal.
  std::vector<txn::CommittedChange> changes{};
  // DigestOfRefs() after the last change, or empty if the writer did not know it.
  std::string refs_digest{};

  // Format 1 has none of the following members.

  std::uint32_t timeline = 1;  // It is 0 if the segment was read from a file of format 1.
  // The time from which this timeline is the repository's history, in microseconds.
  std::int64_t since = 0;
  std::uint64_t id = 0;  // cluster::RepositoryIdentity::random
  Predecessor follows{};
  std::map<Lsn, std::vector<std::string>> push_options{};
  std::set<git::ObjectId>
      lacking{};  // Values of references whose objects were removed before they were archived.
  // The packs of other repositories that a fork needs, in the order in which they build on each
  // other.
  std::vector<SharedPack> needs{};
  // Objects that the packs in `needs` contain, together with everything that they reach.
  std::vector<git::ObjectId> shared{};
  // The name of the claim (lfs_copies.h) in the segment's folder, or empty if the segment adds no
  // LFS file.
  std::string claim_file{};
  std::string claim_digest{};
  std::set<std::string>
      lacking_lfs{};  // Keys of LFS files that were removed before they were archived.

  // The time in the file name if the segment was read from an archive, or 0 if it is unknown. This
  // member is not encoded.
  std::int64_t written_unix_micros = 0;

  // Returns whether the archive has the objects of a value.
  bool Has(const std::optional<txn::RefValue>& value) const {
    return !value || !value->symref.empty() || !lacking.contains(value->id);
  }
  // Returns whether the segment belongs to this repository. The partition id is not enough, because
  // it may have been assigned twice. A segment without a random id, as in format 1, is matched by
  // name.
  bool IsOf(std::string_view name, const cluster::RepositoryIdentity& identity) const {
    return id == 0 ? repository == identity.NameInSegments(name) : id == identity.random;
  }

  // REQUIRES: `timeline` is not 0.
  std::string Encode() const;
  // Fails with kCorruption if the bytes are damaged or were written by a newer release.
  static Result<Segment> Decode(std::string_view bytes);
};

// Returns the SHA-256 of all references, in hexadecimal. `snapshot` must contain the repository.
Result<std::string> DigestOfRefs(const txn::Snapshot& snapshot, RepositoryId repository);

}  // namespace quorate::archive
