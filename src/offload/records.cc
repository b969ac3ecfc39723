#include "offload/records.h"

#include <fmt/format.h>

#include <cstdint>
#include <vector>

#include "archive/format/words.h"
#include "base/text.h"
#include "git/object/lfs_pointer.h"
#include "txn/run_transaction.h"

namespace quorate::offload {

bool HasLocalKey(const cluster::Metadata& metadata, std::string_view key) {
  const Result<txn::Snapshot> meta = metadata.meta.LocalSnapshot();
  const auto value = meta ? meta->FindKey(key) : meta.error();
  return value && *value;
}

Status ForEachRecord(const txn::Snapshot& meta, std::string_view prefix, const VisitRecord& visit) {
  Status visited = Ok();
  QUORATE_TRY(meta.ForEachKey(prefix, [&](std::string_view key, std::string_view value) {
    visited = visit(key.substr(prefix.size()), value);
    return visited.has_value();
  }));
  return visited;
}

std::string EncodeDamage(const txn::LfsFile& file) {
  return fmt::format("{} {}", file.id.ToHex(), file.size);
}

Result<std::map<std::string, txn::LfsFile>> ReadDamage(const txn::Snapshot& meta) {
  std::map<std::string, txn::LfsFile> damaged;
  QUORATE_TRY(ForEachRecord(
      meta, kDamagedKeys, [&](std::string_view name, std::string_view value) -> Status {
        const std::vector<std::string_view> words = archive::WordsOf(value);
        const std::optional<Copy> copy = Copy::Parse(name);
        const auto id = words.size() == 2 ? git::ParseLfsId(words[0]) : std::nullopt;
        const auto size = id ? ParseNumber<std::uint64_t>(words[1]) : std::nullopt;
        if (!copy || !id || !size) {
          return Error(Code::kCorruption,
                       "the catalog's record of a damaged LFS file is not readable");
        }
        damaged.emplace(name, txn::LfsFile{.id = *id, .size = *size, .copy = copy->number});
        return Ok();
      }));
  return damaged;
}

Result<Moment> Moment::Take(const cluster::Metadata& metadata) {
  cluster::RunningTime& running = metadata.running_time;
  std::string stamp = fmt::format("{} {}", running.epoch(), QUORATE_TRY(running.Stamp()).count());
  return Moment(std::move(stamp),
                QUORATE_TRY(running.Estimate(QUORATE_TRY(metadata.meta.LocalSnapshot()))));
}

std::optional<std::chrono::microseconds> Moment::AgeOf(std::string_view stamp) const {
  const std::string_view epoch = std::string_view(stamp_).substr(0, stamp_.rfind(' ') + 1);
  const auto then = stamp.starts_with(epoch) ? ParseNumber<std::int64_t>(stamp.substr(epoch.size()))
                                             : std::nullopt;
  return then ? std::optional(time_ - std::chrono::microseconds(*then)) : std::nullopt;
}

Status KeyBatch::Set(std::string key, std::optional<std::string> value) {
  constexpr std::size_t kKeysPerEntry = 1000;
  values_[std::move(key)] = std::move(value);
  return values_.size() < kKeysPerEntry ? Ok() : Flush();
}

Status KeyBatch::Flush() {
  const archive::KeyValues values = std::exchange(values_, {});
  const auto stage = [&values](txn::Transaction& transaction) -> Status {
    for (const auto& [key, value] : values) {
      QUORATE_TRY(transaction.StageKey(key, std::nullopt, value));
    }
    return Ok();
  };
  return values.empty() ? Ok()
                        : txn::StatusOf(txn::RunTransaction(
                              meta_, {.cancelled = env::OnStop(cancelled_)}, stage));
}

}  // namespace quorate::offload
