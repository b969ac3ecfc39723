#include "query/files/blob.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "git/object/parsed_object.h"
#include "git/pack/pack_format.h"
#include "objects/damage_watch.h"

namespace quorate::query {
namespace {

// `git cat-file` hashes nothing, and meets zlib's checksum only at the end. So the last wanted piece waits for the hash.
// REQUIRES: 0 < bytes <= size.
Status StreamVerified(Repo& repo, const GitCommand& command, const ObjectId& id, std::uint64_t size,
                      std::uint64_t bytes, const Sink& sink) {
  git::PackHasher hasher(id.format());
  hasher.Update("blob " + std::to_string(size) + '\0');
  std::string last;
  Status taken;
  QUORATE_TRY(UntilEnough(repo.RunGit(command, [&](std::string_view piece) -> Status {
    hasher.Update(piece);
    piece = piece.substr(0, bytes);
    bytes -= piece.size();
    if (bytes == 0) {
      last += piece;
    } else {
      taken = sink(piece);
    }
    return taken ? Ok() : Enough();
  })));
  QUORATE_TRY(taken);
  if (hasher.Finish() == id.raw()) {
    return sink(last);
  }
  // Only the files count as evidence.
  if (objects::DamageWatch* const damage = repo.objects().damage()) {
    damage->Examine(id.ToHex());
  }
  return Error(Code::kCorruption, "object " + id.ToHex() + " does not hash to its name");
}

}  // namespace

Status StreamBlob(Repo& repo, const ObjectId& id, std::uint64_t size, std::uint64_t bytes,
                  const Sink& sink) {
  // For a larger one the start of a process does not matter. Git streams it unless it is a delta, and the server's memory stays small.
  constexpr std::uint64_t kInProcessBytesMax = 8 << 20;
  bytes = std::min(bytes, size);
  if (bytes == 0) {
    return Ok();
  }
  if (size <= kInProcessBytesMax) {
    const objects::SharedObject blob = QUORATE_TRY(repo.Read(id, ObjectType::kBlob));
    return sink(blob.content.substr(0, bytes));
  }
  const auto head = QUORATE_TRY(repo.objects().FindHead(id));
  const bool is_delta = head && head->deltas > 0;
  // A query that reads only the start must not wait for slow downloads, unless it needs their higher limit of memory.
  const GitCommand command{
      .arguments = {"-c", "core.bigFileThreshold=1m", "-c", "core.packedGitWindowSize=4m", "-c",
                    "core.packedGitLimit=16m", "cat-file", "blob", id.ToHex()},
      .is_download = bytes > kInProcessBytesMax || (is_delta && size > Repo::kObjectBytesMax),
      .memory_bytes = is_delta ? 2 * size : 0};
  const objects::DamageWatch* const damage = repo.objects().damage();
  if (bytes == size || (damage != nullptr && damage->is_known())) {
    return StreamVerified(repo, command, id, size, bytes, sink);
  }
  Status taken;
  QUORATE_TRY(UntilEnough(repo.RunGit(command, [&](std::string_view piece) -> Status {
    piece = piece.substr(0, bytes);
    bytes -= piece.size();
    taken = sink(piece);
    return bytes == 0 || !taken ? Enough() : Ok();
  })));
  return !taken || bytes == 0 ? taken
                              : Error(Code::kInternal, "blob " + id.ToHex() + " ends too early");
}

Result<std::string> ReadBlobStart(Repo& repo, const ObjectId& id, std::uint64_t bytes_max) {
  const std::uint64_t size = QUORATE_TRY(repo.ReadInfo(id)).size;
  std::string start;
  QUORATE_TRY(StreamBlob(repo, id, size, bytes_max, [&start](std::string_view piece) {
    start += piece;
    return Ok();
  }));
  return start;
}

bool LooksBinary(std::string_view content) {
  constexpr std::size_t kLookedAt = 8000;
  return content.substr(0, kLookedAt).find('\0') != std::string_view::npos;
}

std::optional<LfsPointer> ParseLfsPointer(std::string_view content) {
  constexpr std::size_t kDigestDigits = 64;
  if (!content.starts_with("version https://git-lfs.github.com/spec")) {
    return std::nullopt;
  }
  LfsPointer pointer{.digest = {}, .size = -1};
  while (!content.empty()) {
    std::string_view line = TakeLine(content);
    if (git::TakePrefix(line, "oid sha256:")) {
      const bool fits = line.size() == kDigestDigits &&
                        line.find_first_not_of("0123456789abcdef") == std::string_view::npos;
      pointer.digest = fits && pointer.digest.empty() ? line : pointer.digest;
    } else if (git::TakePrefix(line, "size ") && pointer.size < 0 &&
               line.find_first_not_of("0123456789") == std::string_view::npos) {
      std::from_chars(line.data(), line.data() + line.size(), pointer.size);
    }
  }
  return pointer.digest.empty() || pointer.size < 0 ? std::nullopt : std::optional(pointer);
}

}  // namespace quorate::query
