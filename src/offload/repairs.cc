#include "offload/repairs.h"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <vector>

#include "offload/records.h"
#include "txn/run_transaction.h"

namespace quorate::offload {

Result<bool> Repairs::Examine(const txn::LfsFile& file, const std::stop_token& cancelled) {
  const Copy copy = place_.files.CopyOf(file);
  const Status read = place_.files.Read(copy, [&](std::string_view) {
    return cancelled.stop_requested() ? Status(Error(Code::kCancelled, "the check was cancelled"))
                                      : place_.CheckRunning();
  });
  if (read || read.error().code() != Code::kCorruption) {
    QUORATE_TRY(read);
    return true;
  }
  QUORATE_TRY(deps_.ownership.Check());
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    if (QUORATE_TRY(transaction.FindKey(KeyOf(kDeletedKeys, copy))) ||
        QUORATE_TRY(transaction.FindKey(KeyOf(kDamagedKeys, copy)))) {
      return transaction.Abort();
    }
    place_.logger.Fail("LFS file damaged in the bucket",
                       {{"file", file.id.ToHex()}, {"reason", read.error().message()}});
    return transaction.StageKey(KeyOf(kDamagedKeys, copy), std::nullopt, EncodeDamage(file));
  };
  QUORATE_TRY(txn::RunTransaction(
      place_.node.meta(),
      {.isolation = txn::Isolation::kSerializable, .cancelled = env::OnStop(place_.cancelled)},
      stage));
  return false;
}

void Repairs::Suspect(const txn::LfsFile& file) {
  const MutexLock lock(mutex_);
  Add(file, suspects_);
}

void Repairs::Glance(const txn::LfsFile& file) {
  const MutexLock lock(mutex_);
  Add(file, glances_);
}

void Repairs::Add(const txn::LfsFile& file, Files& files) const {
  constexpr std::size_t kWaitingMax = 1000;
  if (files.size() < kWaitingMax) {
    files.emplace(NameOf(place_.files.CopyOf(file)), file);
  }
}

std::set<Sha256Digest> Repairs::ListSuspects() {
  const MutexLock lock(mutex_);
  return suspects_ | std::views::values | std::views::transform(&txn::LfsFile::id) |
         std::ranges::to<std::set>();
}

Status Repairs::ExamineSuspects(const Files& marked) {
  MutexLock lock(mutex_);
  const Files suspects = suspects_;
  const Files glances = std::exchange(glances_, {});
  lock.Unlock();
  Status examined = ExamineAll(suspects, glances, marked);
  lock.Lock();
  std::erase_if(suspects_, [&suspects](const auto& one) { return suspects.contains(one.first); });
  return examined;
}

Status Repairs::ExamineAll(Files suspects, const Files& glances, const Files& marked) {
  for (const auto& [name, file] : glances) {
    if (!QUORATE_TRY(place_.files.HasRightSize(file))) {
      suspects.emplace(name, file);
    }
  }
  for (const auto& [name, file] : suspects) {
    if (!marked.contains(name) && marked.size() < kMarksMax) {
      QUORATE_TRY(Examine(file));
    }
  }
  return Ok();
}

Status Repairs::Run() {
  if (!deps_.ownership.CheckLast()) {
    return Ok();
  }
  const auto read_marks = [this]() -> Result<Files> {
    return ReadDamage(QUORATE_TRY(place_.node.meta().LocalSnapshot()));
  };
  QUORATE_TRY(ExamineSuspects(QUORATE_TRY(read_marks())));
  const Files damaged = QUORATE_TRY(read_marks());
  std::erase_if(attempts_, [&damaged](const auto& one) { return !damaged.contains(one.first); });
  for (const auto& [name, file] : damaged) {
    QUORATE_TRY(place_.CheckRunning());
    Attempts& attempts = attempts_[name];
    if (place_.clock.Monotonic() < attempts.next) {
      continue;
    }
    if (const Status repaired = Repair(file); !repaired) {
      place_.logger.Warn("LFS file not repaired",
                         {{"file", file.id.ToHex()}, {"reason", repaired.error().message()}});
    }
    attempts.pause = std::min(2 * attempts.pause, place_.options.round());
    attempts.next = place_.clock.Monotonic() + attempts.pause;
  }
  return Ok();
}

Status Repairs::Repair(const txn::LfsFile& file) {
  const std::optional<PartitionId> family = deps_.cache.FindWhole(file);
  Status from_cache = family ? RepairFromCache(file, *family)
                             : Status(Error(Code::kCorruption, "the cache lacks the file"));
  if (from_cache || from_cache.error().code() != Code::kCorruption) {
    return from_cache;
  }
  if (family) {  // A block was damaged or evicted.
    deps_.cache.Forget(file.id);
  }
  return place_.node.meta().status().leading ? RepairFromArchive(file) : Ok();
}

Status Repairs::RepairFromCache(const txn::LfsFile& file, PartitionId family) {
  return deps_.writer.Repair(file, [&](const Append& append) -> Status {
    for (std::uint64_t block = 0; block * kBlockBytes < file.size; ++block) {
      // An evicted block gives another id.
      QUORATE_TRY(
          append(deps_.cache.Read({.id = file.id, .family = family, .block = block}, 0, kBlockBytes)
                     .value_or("")));
    }
    return Ok();
  });
}

Status Repairs::RepairFromArchive(const txn::LfsFile& file) {
  std::vector<Copy> sources;
  const auto take = [&sources](const Sha256Digest&, const std::vector<Copy>& copies) {
    sources = copies;
    return Ok();
  };
  const std::optional<archive::ArchiveFiles>& archived = deps_.archive;
  const Status listed = archived ? archive::FindLfsCopies(*archived, {file.id}, take) : Ok();
  if (!archived || sources.empty()) {
    return deps_.writer.Repair(file, [&listed](const Append&) -> Status {
      QUORATE_TRY(listed);
      return Error(Code::kCorruption, "no archive has the file");
    });
  }
  Status repaired = Ok();
  for (const Copy& source : sources) {
    repaired = deps_.writer.Repair(
        file, [&](const Append& append) { return archived->Read(source.path(), append); });
    if (repaired) {
      break;
    }
  }
  return repaired;
}

}  // namespace quorate::offload
