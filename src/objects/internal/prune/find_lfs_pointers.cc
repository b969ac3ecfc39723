#include "objects/internal/prune/find_lfs_pointers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_names.h"

namespace quorate::objects {

namespace internal {
namespace {

Error PointerSearchStopped() {
  return {Code::kCancelled, "the search for LFS pointers was stopped"};
}

// Empty if the object is not a blob, or too large for a pointer.
Result<std::string> ReadPossiblePointer(StoreContext& context, const git::ObjectId& id) {
  const std::optional<ObjectHead> head = QUORATE_TRY(context.reader.FindHead(id));
  if (head && (head->type != git::ObjectType::kBlob || head->size >= git::kLfsPointerBytesEnd)) {
    return std::string();
  }
  // A small blob may be a delta of a large one, so there is no limit.
  const std::optional<git::Object> blob =
      QUORATE_TRY(context.reader.Find(id, std::numeric_limits<std::uint64_t>::max()));
  if (!blob) {
    return Error(Code::kCorruption, "object " + id.ToHex() + " cannot be read");
  }
  return blob->content;
}

// A removal cannot be undone, so this is wider than ParseLfsPointer(). It also covers a pointer with conflict markers,
// a byte order mark or an unknown version.
void EraseMentionedFiles(std::string blob, std::set<Sha256Digest>& ids) {
  constexpr std::string_view kMark = "oid sha256:";
  constexpr std::size_t kIdDigits = 64;
  std::ranges::transform(blob, blob.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  for (std::size_t at = blob.find(kMark); at != std::string::npos; at = blob.find(kMark, at + 1)) {
    if (const auto id =
            git::ParseLfsId(std::string_view(blob).substr(at + kMark.size(), kIdDigits))) {
      ids.erase(*id);
    }
  }
}

class LfsPointerScan final : public UnusedLfsFiles {
 public:
  LfsPointerScan(StoreContext& context, std::stop_token cancelled)
      : context_(context), cancelled_(std::move(cancelled)) {}

  Status Narrow(std::set<Sha256Digest>& ids) override {
    const GitPlace flushed = QUORATE_TRY(context_.ForGit());
    // A push may bring a dropped object again in a pack of the same name.
    QUORATE_TRY(Read(std::exchange(dropped_, {}), ids));
    for (const PackFile& pack : QUORATE_TRY(ListPacks(context_.files, context_.packs()))) {
      if (ids.empty() || !read_.insert(pack.name).second) {
        continue;
      }
      const ObjectNames names(context_.files, context_.format,
                              {context_.packs() + "/" + pack.name + ".idx"});
      if (QUORATE_TRY(names.Count()) < kReadAtOnceMax) {
        QUORATE_TRY(Read(QUORATE_TRY(names.ReadAll()), ids));
        continue;
      }
      for (int first = 0; first < 256; ++first) {
        QUORATE_TRY(Read(QUORATE_TRY(names.Read(static_cast<std::uint8_t>(first))), ids));
      }
    }
    return Ok();
  }

 private:
  static constexpr std::uint64_t kReadAtOnceMax = 100'000;

  Status Read(std::string_view names, std::set<Sha256Digest>& ids) {
    const std::size_t size = git::RawSize(context_.format);
    for (; !names.empty() && !ids.empty(); names.remove_prefix(size)) {
      if (cancelled_.stop_requested()) {
        return PointerSearchStopped();
      }
      const git::ObjectId id =
          git::ObjectId::FromRaw(context_.format, names.substr(0, size)).value();
      const bool was_dropped = context_.dropped.Contains(id);
      Result<std::string> blob = was_dropped ? std::string() : ReadPossiblePointer(context_, id);
      if (was_dropped ||
          (!blob && context_.dropped.Contains(id))) {  // A pruning may run beside a count.
        dropped_.append(id.raw());
      } else {
        EraseMentionedFiles(QUORATE_TRY(std::move(blob)), ids);
      }
    }
    return Ok();
  }

  StoreContext& context_;
  const std::stop_token cancelled_;
  std::set<std::string> read_;  // Packs.
  std::string dropped_;         // Raw names.
};

}  // namespace

Result<std::optional<git::LfsPointer>> ReadLfsPointer(StoreContext& context,
                                                      const git::ObjectId& id) {
  return git::ParseLfsPointer(QUORATE_TRY(ReadPossiblePointer(context, id)));
}

std::unique_ptr<UnusedLfsFiles> NewUnusedLfsFiles(StoreContext& context,
                                                  std::stop_token cancelled) {
  return std::make_unique<LfsPointerScan>(context, std::move(cancelled));
}

Status ForEachLfsPointer(StoreContext& context, const std::vector<git::ObjectId>& tips,
                         const OnLfsPointer& visit, const std::stop_token& cancelled) {
  if (tips.empty()) {
    return Ok();
  }
  const GitPlace place = QUORATE_TRY(context.ForGit());
  const auto walk = QUORATE_TRY(GitStep::Start(
      context.children, place, cancelled,
      WithoutDerivedIndexes(
          {"rev-list", "--objects",
           fmt::format("--filter=combine:object:type=blob+blob:limit={}", git::kLfsPointerBytesEnd),
           "--stdin"}),
      /*background=*/true));
  std::string input;
  for (const git::ObjectId& tip : tips) {
    input += tip.ToHex() + "\n";
  }
  QUORATE_TRY(walk->Write(input));
  return walk->FinishByLines([&](std::string_view line) -> Status {
    const auto id = git::ObjectId::FromHex(context.format, TakeLine(line, ' '));
    if (!id) {
      return Error(Code::kInternal, "git rev-list printed a line without an id");
    }
    const std::optional<git::LfsPointer> pointer = QUORATE_TRY(ReadLfsPointer(context, *id));
    return pointer ? visit(*pointer, *id, line) : Ok();
  });
}

Status ForEachLfsPointerAmong(StoreContext& context, std::string_view names,
                              const OnLfsPointerBlob& visit, const std::stop_token& cancelled) {
  const std::size_t size = git::RawSize(context.format);
  for (; !names.empty(); names.remove_prefix(size)) {
    if (cancelled.stop_requested()) {
      return PointerSearchStopped();
    }
    const git::ObjectId id = git::ObjectId::FromRaw(context.format, names.substr(0, size)).value();
    const Result<std::optional<git::LfsPointer>> pointer = ReadLfsPointer(context, id);
    if (!pointer && pointer.error().code() != Code::kCorruption) {
      return pointer.error();
    }
    QUORATE_TRY(pointer && *pointer ? visit(**pointer, id) : Ok());
  }
  return Ok();
}

}  // namespace internal

}  // namespace quorate::objects
