#include "mirror/missing_files.h"

#include <fmt/format.h>

#include <bit>
#include <optional>
#include <sstream>
#include <utility>

#include "txn/run_transaction.h"

namespace quorate::mirror {
namespace {

// Every key below mirror/ID/ is a lease.
std::string KeyOfMissingFiles(std::uint64_t mirror) {
  return fmt::format("mirror-lfs/{:016x}", mirror);
}

std::optional<std::string> EncodeMissing(const MissingFiles& missing) {
  if (missing.count == 0) {
    return std::nullopt;
  }
  return fmt::format("{} {} {} {}", missing.count, missing.since_unix,
                     static_cast<int>(missing.cause), missing.example);
}

}  // namespace

std::string WarnOfMissing(const access::Mirror& mirror, const MissingFiles& missing) {
  if (missing.count == 0) {
    return "";
  }
  if (missing.cause == MissingFiles::Cause::kLeftOut) {
    return fmt::format("\"lfs\": false leaves out {} of the LFS files, such as {}", missing.count,
                       missing.example);
  }
  return fmt::format(
      "{} lacks {} of the LFS files, such as {}; `quorate lfs list REPOSITORY --missing` names "
      "them",
      mirror.pushes || missing.cause != MissingFiles::Cause::kSingleFiles ? "this server"
                                                                          : "the source",
      missing.count, missing.example);
}

std::string StoredWarningOf(const cluster::RepositoryManager& repositories,
                            const std::string& repository, const access::Mirror& mirror) {
  const Result<cluster::StoredRepository> stored = repositories.ReadStored(repository);
  if (!stored) {
    return "";
  }
  const Result<MissingFiles> missing = ReadMissingFiles(stored->snapshot, mirror.id);
  return missing ? WarnOfMissing(mirror, *missing) : "";
}

// A retry is due whenever the age has passed a power of two or a whole day, so a failed one needs no entry.
bool IsRetryDue(const access::Mirror& mirror, const MissingFiles& missing, const RunStatus& before,
                std::int64_t now_unix) {
  if (missing.count == 0) {
    return false;
  }
  if (const bool were_left_out = missing.cause == MissingFiles::Cause::kLeftOut;
      were_left_out || mirror.skips_lfs) {
    return were_left_out != mirror.skips_lfs;
  }
  const auto period = [&missing](std::int64_t time) {
    constexpr std::uint64_t kDay = 86'400;
    const auto age =
        static_cast<std::uint64_t>(time - missing.since_unix);  // May wrap after a wrong clock.
    return std::pair(std::bit_width(age), age / kDay);
  };
  // A period may have ended during the last run. Only a success records when it began.
  const std::int64_t last =
      before.problem.empty() ? before.success_unix : before.ended_unix_micros / 1'000'000;
  return missing.cause == MissingFiles::Cause::kApiFails || before.failures > 0 ||
         period(last) != period(now_unix);
}

Result<MissingFiles> ReadMissingFiles(const txn::Snapshot& snapshot, std::uint64_t mirror) {
  const std::optional<std::string> stored =
      QUORATE_TRY(snapshot.FindKey(KeyOfMissingFiles(mirror)));
  MissingFiles missing;
  if (stored) {
    std::istringstream words(*stored);
    int cause = 0;
    words >> missing.count >> missing.since_unix >> cause >> std::ws;
    missing.cause = static_cast<MissingFiles::Cause>(cause);
    if (!std::getline(words, missing.example)) {
      return Error(Code::kCorruption, "the record of a mirror's missing LFS files cannot be read");
    }
  }
  return missing;
}

Status WriteMissingFiles(cluster::Repository& repository, std::uint64_t mirror,
                         const MissingFiles& before, const MissingFiles& after) {
  if (EncodeMissing(before) == EncodeMissing(after)) {
    return Ok();
  }
  const auto stage = [&](txn::Transaction& transaction) {
    return transaction.StageKey(KeyOfMissingFiles(mirror),
                                std::make_optional(EncodeMissing(before)), EncodeMissing(after));
  };
  return txn::StatusOf(txn::RunTransaction(repository.transactions(), {.repeats_for = {}}, stage));
}

Status ForgetMissingFiles(cluster::Repository& repository, std::uint64_t mirror) {
  const txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  return WriteMissingFiles(repository, mirror, QUORATE_TRY(ReadMissingFiles(snapshot, mirror)), {});
}

}  // namespace quorate::mirror
