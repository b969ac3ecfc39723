#include "txn/purge_list.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>
#include <string>

#include "objects/object_store.h"
#include "txn/lfs_records.h"

namespace quorate::txn {
namespace {

constexpr std::string_view kPurgedIdKeys = "purged/";

std::string KeyOfPurged(std::string_view hex) {
  return std::string(kPurgedIdKeys).append(hex);
}

Result<std::uint64_t> ReadPurgeListLength(const Snapshot& snapshot) {
  const std::string text = QUORATE_TRY(snapshot.FindKey(kPurgeListKey)).value_or("0");
  std::uint64_t length = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), length).ec != std::errc()) {
    return Error(Code::kCorruption, "the length of the purge list is not readable");
  }
  return length;
}

Error PurgedRefusal(std::string_view kind, std::string_view hex) {
  return {Code::kInvalidArgument,
          fmt::format("{0} {1} was purged from this repository. Remove it from your history, for "
                      "example by moving your own commits to a new clone. An administrator can "
                      "allow it again with `quorate repo purged lift NAME {1}`",
                      kind, hex)};
}

}  // namespace

std::optional<git::ObjectId> ParsePurgedId(std::string_view hex) {
  const std::optional<git::ObjectId> id = git::ObjectId::FromHex(git::ObjectFormat::kSha1, hex);
  return id ? id : git::ObjectId::FromHex(git::ObjectFormat::kSha256, hex);
}

Result<std::vector<git::ObjectId>> ReadPurgeList(const Snapshot& snapshot) {
  std::vector<git::ObjectId> ids;
  bool is_readable = true;
  QUORATE_TRY(snapshot.ForEachKey(kPurgedIdKeys, [&](std::string_view key, std::string_view) {
    const auto id = ParsePurgedId(key.substr(kPurgedIdKeys.size()));
    if (id) {
      ids.push_back(*id);
    }
    is_readable = id.has_value();
    return is_readable;
  }));
  if (!is_readable) {
    return Error(Code::kCorruption, "an id of the purge list is not readable");
  }
  return ids;
}

Result<bool> IsOnPurgeList(const Snapshot& snapshot, const git::ObjectId& id) {
  return QUORATE_TRY(snapshot.FindKey(KeyOfPurged(id.ToHex()))).has_value();
}

Status StagePurgeList(Transaction& transaction, const std::set<git::ObjectId>& added,
                      const std::set<git::ObjectId>& removed) {
  std::uint64_t length = QUORATE_TRY(ReadPurgeListLength(transaction.snapshot()));
  bool changes = false;
  for (const git::ObjectId& id : added) {
    if (!QUORATE_TRY(IsOnPurgeList(transaction.snapshot(), id))) {
      QUORATE_TRY(transaction.StageKey(KeyOfPurged(id.ToHex()), std::nullopt, "1"));
      ++length;
      changes = true;
    }
  }
  for (const git::ObjectId& id : removed) {
    if (QUORATE_TRY(IsOnPurgeList(transaction.snapshot(), id))) {
      QUORATE_TRY(transaction.StageKey(KeyOfPurged(id.ToHex()), std::nullopt, std::nullopt));
      --length;
      changes = true;
    }
  }
  // With the LSN, the value differs even if the length is the same.
  const std::string value = fmt::format("{} {}", length, transaction.snapshot().lsn().value);
  return changes ? transaction.StageKey(std::string(kPurgeListKey), std::nullopt, value) : Ok();
}

Status CheckBringsNoPurged(const Snapshot& snapshot, objects::PackReceiver& receiver,
                           git::ObjectFormat format, std::uint32_t objects) {
  const std::uint64_t length = QUORATE_TRY(ReadPurgeListLength(snapshot));
  if (length == 0) {
    return Ok();
  }
  const auto check = [&receiver](const git::ObjectId& id) -> Status {
    return QUORATE_TRY(receiver.SizeIfNew(id)) ? Status(PurgedRefusal("object", id.ToHex())) : Ok();
  };
  // Walks the shorter of the two lists.
  if (objects <= length) {
    return receiver.ForEachObject(
        [&](const git::ObjectId& id, git::ObjectType, std::uint64_t) -> Status {
          return QUORATE_TRY(IsOnPurgeList(snapshot, id)) ? check(id) : Ok();
        });
  }
  for (const git::ObjectId& id : QUORATE_TRY(ReadPurgeList(snapshot))) {
    QUORATE_TRY(id.format() == format ? check(id) : Ok());
  }
  return Ok();
}

Status CheckBringsNoPurged(const Snapshot& snapshot, const Sha256Digest& file) {
  const bool is_refused = QUORATE_TRY(snapshot.FindKey(KeyOfPurged(file.ToHex()))) &&
                          !QUORATE_TRY(FindLfsFile(snapshot, file));
  return is_refused ? Status(PurgedRefusal("LFS file", file.ToHex())) : Ok();
}

}  // namespace quorate::txn
