// The part of Destination that gives results the names of the newest catalog.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "exporter/destination.h"
#include "git/repository_name.h"

namespace quorate::exporter {
namespace {

constexpr const char* kNamesFolder = "/.quorate%names";
constexpr const char* kMayHoldPurged = "It may hold objects that were purged since";

std::string SupersededSuffix(const Edition& edition) {
  return fmt::format("%superseded-{}", edition.partition.value);
}

}  // namespace

Status Destination::UseCatalog(const CatalogVersion& version, const NewestNames::List& whole) {
  names_ = std::make_unique<NewestNames>(path_ + kNamesFolder, version.source, env_.files);
  if (!whole) {
    return Ok();
  }
  QUORATE_TRY(CheckIsOutsideSources(path_ + kNamesFolder));
  QUORATE_TRY(names_->Update(version, whole, NewScratchPath()));
  // Two passes, because repositories may have swapped their names. After a crash the next run finishes both.
  ForEachResult(path_, std::bind_front(&Destination::VacateOldName, this));
  ForEachResult(path_, std::bind_front(&Destination::TakeNewName, this));
  return Ok();
}

Result<std::string> Destination::ApplyNewestName(Receipt& receipt) const {
  Report& report = receipt.report;
  const auto newest = QUORATE_TRY(names_->Find(report.name, receipt.edition));
  QUORATE_TRY(git::CheckRepositoryName(newest ? newest->name : report.name));
  if (!newest) {
    const std::string suffix = SupersededSuffix(receipt.edition);
    report.warnings.push_back(
        fmt::format("it is deleted according to a newer catalog, so its folder is {}. {}",
                    PathOf(report.name, suffix), kMayHoldPurged));
    return suffix;
  }
  if (newest->name != report.name) {
    report.warnings.push_back(fmt::format("its source is older than its name, and calls it {}. {}",
                                          report.name, kMayHoldPurged));
    receipt.edition.is_nameless = false;
  }
  report.name = newest->name;
  receipt.edition.lineage = newest->lineage;
  return std::string();
}

// Skips links, unreadable folders, the source, and the destinations of other exports.
void Destination::ForEachResult(const std::string& folder, const VisitResult& visit) const {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string path = entry->path();
    if (std::error_code unknown; !std::filesystem::is_directory(entry->symlink_status(unknown)) ||
                                 path == work() || path.ends_with(kNamesFolder) ||
                                 std::ranges::count(sources_, path) > 0 ||
                                 env_.files.Exists(path + kNamesFolder)) {
      continue;
    }
    const std::optional<Receipt> receipt = ReadReceipt(path, env_.files);
    if (!receipt) {
      ForEachResult(path, visit);
    } else if (receipt->edition.catalog.source == names_->version().source) {
      if (const Status done = visit(path, *receipt); !done) {
        env_.reporter.OnDamage(
            fmt::format("{} cannot follow a rename or deletion: {}", path, done.error().message()));
      }
    }
  }
}

Status Destination::VacateOldName(const std::string& path, const Receipt& receipt) {
  const std::string& name = receipt.report.name;
  if (path != PathOf(name)) {
    return Ok();
  }
  const auto newest = QUORATE_TRY(names_->Find(name, receipt.edition));
  if (newest && newest->name == name) {
    return Ok();
  }
  QUORATE_TRY(ReadOwn(path, receipt.edition));
  const std::string aside = PathOf(name, SupersededSuffix(receipt.edition));
  if (env_.files.Exists(aside)) {
    QUORATE_TRY(env_.files.Rename(aside, NewFormerPath(name)));
  }
  return env_.files.Rename(path, aside);
}

Status Destination::TakeNewName(const std::string& path, Receipt receipt) {
  if (!path.ends_with(SupersededSuffix(receipt.edition))) {
    return Ok();
  }
  const std::string old_name = receipt.report.name;
  const bool is_deleted = !QUORATE_TRY(ApplyNewestName(receipt)).empty();
  const std::string target = PathOf(receipt.report.name);
  if (is_deleted || env_.files.Exists(target)) {
    env_.reporter.OnWarning(fmt::format("{} is set aside, because its repository {}. {}", path,
                                        is_deleted ? "is deleted according to a newer catalog"
                                                   : "now belongs in " + target + ", which exists",
                                        kMayHoldPurged));
    return Ok();
  }
  QUORATE_TRY(CheckIsOutsideSources(target));
  QUORATE_TRY(env_.files.CreateDirectories(std::filesystem::path(target).parent_path()));
  QUORATE_TRY(WriteReceipt(receipt, path, env_.files));
  QUORATE_TRY(env_.files.Rename(path, target));
  env_.reporter.OnWarning(fmt::format(
      "the earlier export of {} is now {}, as a newer catalog names it", old_name, target));
  return Ok();
}

}  // namespace quorate::exporter
