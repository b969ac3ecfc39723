#include "exporter/destination.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "archive/format/words.h"
#include "base/catch_exceptions.h"
#include "base/digest.h"
#include "env/posix/private_path.h"
#include "env/posix/system_error.h"
#include "exporter/earlier_result.h"

namespace quorate::exporter {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kPublishInterval{3};
constexpr const char* kIncompleteSuffix = "%incomplete";

// Without symbolic links and a final slash. The path need not exist.
Result<std::string> ResolvePath(const std::string& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  const fs::path resolved = error ? absolute : fs::weakly_canonical(absolute, error);
  if (error) {
    return env::SystemError(error.value(), fmt::format("resolve '{}'", path));
  }
  return (resolved.has_filename() ? resolved : resolved.parent_path()).string();
}

bool IsWithin(const fs::path& path, const fs::path& folder) {
  return std::ranges::mismatch(folder, path).in1 == folder.end();
}

std::string FitFileName(std::string_view name, std::string_view suffix) {
  constexpr std::size_t kFileNameBytesMax = 255;
  if (name.size() + suffix.size() <= kFileNameBytesMax) {
    return fmt::format("{}{}", name, suffix);
  }
  std::size_t kept = 200;
  while ((static_cast<unsigned char>(name[kept]) & 0xc0U) == 0x80U) {
    --kept;  // Not within a character.
  }
  return fmt::format("{}~{}{}", name.substr(0, kept), Sha256(name).ToHex().substr(0, 16), suffix);
}

std::string DescribeOtherHistory(const std::string& path) {
  return "the export of a newer source may lack pushes or LFS files of this one, so this one is "
         "in " +
         path;
}

}  // namespace

Result<std::unique_ptr<Destination>> Destination::Open(const std::string& path,
                                                       const std::vector<std::string>& sources,
                                                       const ExportEnv& env) {
  std::unique_ptr<Destination> self(new Destination(env));
  self->path_ = QUORATE_TRY(ResolvePath(path));
  for (const std::string& source : sources) {
    self->sources_.push_back(QUORATE_TRY(ResolvePath(source)));
  }
  QUORATE_TRY(self->CheckIsOutsideSources(self->work()));
  if (!env.files.Exists(self->path_)) {
    QUORATE_TRY(env.files.CreateDirectories(self->path_));
    env::MakePrivate(self->path_);
  }
  QUORATE_TRY(env.files.CreateDirectories(self->work()));
  env::MakePrivate(self->work());
  Result<std::unique_ptr<env::FileLock>> lock = env.files.Lock(self->work() + "/LOCK");
  if (!lock && lock.error().code() == Code::kAlreadyExists) {
    return Error(Code::kAlreadyExists, "another export is writing to " + path);
  }
  self->lock_ = QUORATE_TRY(std::move(lock));
  // A `git` process of a killed run may still write there. So the names differ, and Close() tries again.
  static_cast<void>(env.files.RemoveAll(self->work() + "/scratch"));
  self->scratches_ = env.random.Next();
  QUORATE_TRY(env.files.CreateDirectories(self->work() + "/scratch"));
  return self;
}

Result<std::int64_t> Destination::PinMoment(const std::string& until, std::int64_t unix_micros) {
  const std::string path = work() + "/moment";
  if (const Result<std::string> text = env_.files.ReadFile(path);
      text && text->starts_with(until + "\n")) {
    return ParseNumber<std::int64_t>(text->substr(until.size() + 1)).value_or(unix_micros);
  }
  QUORATE_TRY(env_.files.WriteFile(path, fmt::format("{}\n{}", until, unix_micros)));
  return unix_micros;
}

std::string Destination::NewScratchPath() {
  return fmt::format("{}/scratch/{:x}", work(), scratches_++);
}

// REQUIRES: the name is valid.
std::string Destination::PathOf(const std::string& name, const std::string& suffix) const {
  const std::vector<std::string_view> parts = archive::WordsOf(name, '/');
  std::string path = path_;
  for (const std::string_view& part : parts) {
    path += "/" + FitFileName(part, &part == &parts.back() ? ".git" + suffix : "");
  }
  return path;
}

std::string Destination::FormerPath(const std::string& name, int number) const {
  return PathOf(name, fmt::format("%former-{}", number));
}

std::string Destination::NewFormerPath(const std::string& name) const {
  for (int number = 1;; ++number) {
    if (std::string path = FormerPath(name, number); !env_.files.Exists(path)) {
      return path;
    }
  }
}

Status Destination::CheckIsOutsideSources(const std::string& path) const {
  const std::string resolved = QUORATE_TRY(ResolvePath(path));
  for (const std::string& source : sources_) {
    if (IsWithin(resolved, source) || IsWithin(source, resolved)) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("the export would write into its source {}; name another folder with --to",
                      source));
    }
  }
  return Ok();
}

// The receipt of an earlier run for the same repository, if nothing has changed its result.
Result<Receipt> Destination::ReadOwn(const std::string& path, const Edition& edition) const {
  const auto refuse = [&path](std::string_view why) {
    return Error(Code::kAlreadyExists,
                 fmt::format("{} {}; move it away, or export to another folder", path, why));
  };
  std::optional<Receipt> receipt = ReadReceipt(path, env_.files);
  if (!receipt) {
    return refuse("exists and is not an export");
  }
  if (receipt->edition.lineage != edition.lineage) {
    return refuse("is the export of another repository, source or moment");
  }
  if (receipt->digest != QUORATE_TRY(DigestOfExport(path, env_.files))) {
    return refuse("has changed since it was exported");
  }
  return *std::move(receipt);
}

bool Destination::Wants(const std::string& name, const Edition& edition, const Includes& includes) {
  const auto decide = [&]() -> Result<bool> {
    Receipt wanted{.edition = edition, .report = {.name = name}};
    const std::string suffix = QUORATE_TRY(ApplyNewestName(wanted));
    const std::string path = PathOf(wanted.report.name, suffix);
    QUORATE_TRY(CheckIsOutsideSources(path));
    if (!env_.files.Exists(path)) {
      return true;
    }
    Receipt receipt = QUORATE_TRY(ReadOwn(path, wanted.edition));
    if (receipt.edition.position < edition.position || !edition.is_known) {
      return true;
    }
    if (!includes(path, receipt)) {
      return !IsInFormer(wanted, includes);
    }
    if (receipt.edition.position > edition.position && edition.position != Edition().position) {
      receipt.report.warnings.emplace_back(
          "an earlier run had a newer source, so its result stays");
    }
    ReportUnchanged(std::move(receipt.report), wanted.report.name, path);
    return false;
  };
  const Result<bool> wants = decide();
  if (!wants) {
    static_cast<void>(Fail({.name = name}, wants.error()));
  }
  return wants && *wants;
}

void Destination::ReportUnchanged(Report report, const std::string& name,
                                  const std::string& path) const {
  report.name = name;
  report.outcome = Outcome::kUnchanged;
  report.path = path;
  env_.reporter.OnRepository(report);
}

// If so, it reports that.
bool Destination::IsInFormer(const Receipt& wanted, const Includes& includes) const {
  const std::string& name = wanted.report.name;
  for (int number = 1; env_.files.Exists(FormerPath(name, number)); ++number) {
    const std::string path = FormerPath(name, number);
    Result<Receipt> former = ReadOwn(path, wanted.edition);
    if (former && former->report.errors.empty() &&
        former->edition.position >= wanted.edition.position && includes(path, *former)) {
      former->report.warnings.push_back(DescribeOtherHistory(path));
      ReportUnchanged(std::move(former->report), name, path);
      return true;
    }
  }
  return false;
}

Status Destination::Add(Report report, const Edition& edition, const Write& write) {
  Ready ready{.scratch = NewScratchPath(),
              .receipt = {.edition = edition, .report = std::move(report)}};
  if (const Status made = CatchExceptions([&] { return Prepare(ready, write); }); !made) {
    QUORATE_TRY(env_.files.RemoveAll(ready.scratch));
    return Fail(ready.receipt.report, made.error());
  }
  std::vector<Ready> batch;
  {
    const MutexLock lock(mutex_);
    ready_.push_back(std::move(ready));
    if (clock_.Monotonic() - published_ >= kPublishInterval) {
      published_ = clock_.Monotonic();
      batch.swap(ready_);
    }
  }
  return Publish(std::move(batch));
}

Status Destination::Prepare(Ready& ready, const Write& write) {
  Report& report = ready.receipt.report;
  Image image;
  QUORATE_TRY(write(ready.scratch, image, report));
  env::MakePrivate(ready.scratch);  // The folder that gets it may be open to all accounts.
  ready.suffix = QUORATE_TRY(ApplyNewestName(ready.receipt));
  report.outcome = report.errors.empty() ? Outcome::kExported : Outcome::kIncomplete;
  report.path =
      PathOf(report.name, ready.suffix + (report.errors.empty() ? "" : kIncompleteSuffix));
  if (!report.path.starts_with(fmt::format("{}/{}.git", path_, report.name))) {
    report.warnings.push_back("its name is too long for a folder, so it is in " + report.path);
  }
  ready.receipt.transaction = image.FindNewestMove().value_or(txn::RefEvent()).transaction_id;
  if (image.history && report.errors.empty()) {
    QUORATE_TRY(WriteHistory(*image.history, ready.scratch, env_.files));
  }
  ready.receipt.digest = QUORATE_TRY(DigestOfExport(ready.scratch, env_.files));
  QUORATE_TRY(PlanReplacement(ready, image));
  return WriteReceipt(ready.receipt, ready.scratch, env_.files);
}

// The source may have lost pushes since the earlier run, whose result is then their only copy.
Status Destination::PlanReplacement(Ready& ready, const Image& image) const {
  const Receipt& receipt = ready.receipt;
  const bool is_whole = receipt.report.errors.empty();
  const std::string whole = PathOf(receipt.report.name, ready.suffix);
  for (const std::string& path :
       {whole, PathOf(receipt.report.name, ready.suffix + kIncompleteSuffix)}) {
    if ((path == whole && !is_whole) || !env_.files.Exists(path)) {
      continue;
    }
    const Result<Receipt> former = ReadOwn(path, receipt.edition);
    if (!former && path == whole) {
      return former.error();
    }
    // The name goes to the higher position, in whichever order the sources are exported.
    if (path == whole && former->digest != receipt.digest &&
        former->edition.position >= receipt.edition.position && receipt.edition.is_known) {
      ready.is_former = true;
      return Ok();
    }
    const bool is_continued =
        former && is_whole &&
        Continues(image, ready.scratch, *former, path, /*is_incomplete=*/path != whole, env_.files);
    if (is_continued || (former && former->digest == receipt.digest)) {
      ready.obsolete.push_back(path);
    } else if (path == receipt.report.path) {
      ready.to_keep.push_back(path);
    } else {
      ready.receipt.report.warnings.push_back(
          path + " stays, because it may have commits or LFS files that this export lacks");
    }
  }
  return Ok();
}

Status Destination::Publish(std::vector<Ready> batch) {
  QUORATE_TRY(batch.empty() ? Ok() : env_.files.SyncFileSystem(path_));
  for (Ready& ready : batch) {
    if (const Status moved = MoveIntoPlace(ready); moved) {
      env_.reporter.OnRepository(ready.receipt.report);
    } else {
      QUORATE_TRY(Fail(ready.receipt.report, moved.error()));
    }
  }
  return Ok();
}

// An obsolete result also waits beside its name, so that a crash between two renames leaves a copy.
Status Destination::MoveIntoPlace(Ready& ready) {
  Report& report = ready.receipt.report;
  const auto set_aside = [&](std::string& path) -> Status {
    const std::string aside = NewFormerPath(report.name);
    return env_.files.Rename(std::exchange(path, aside), aside);
  };
  if (ready.is_former) {
    report.path = NewFormerPath(report.name);
    report.warnings.push_back(DescribeOtherHistory(report.path));
  }
  for (std::string& path : ready.to_keep) {
    QUORATE_TRY(set_aside(path));
    report.warnings.push_back(
        "the earlier export may have pushes that this one lacks, and is now " + path);
  }
  for (std::string& path : ready.obsolete) {
    // It may have waited for hours, behind a large repository.
    QUORATE_TRY(ReadOwn(path, ready.receipt.edition));
    QUORATE_TRY(set_aside(path));
  }
  QUORATE_TRY(env_.files.CreateDirectories(fs::path(report.path).parent_path()));
  QUORATE_TRY(env_.files.Rename(ready.scratch, report.path));
  for (const std::string& path : ready.obsolete) {
    const std::string trash = NewScratchPath();
    QUORATE_TRY(env_.files.Rename(path, trash));
    QUORATE_TRY(env_.files.RemoveAll(trash));
  }
  return Ok();
}

Status Destination::Fail(const Report& report, const Error& error) {
  Report failed{.name = report.name,
                .outcome = Outcome::kFailed,
                .warnings = report.warnings,
                .errors = report.errors};
  failed.errors.push_back(error.message());
  env_.reporter.OnRepository(failed);
  return error.code() == Code::kResourceExhausted ? Status(error) : Ok();
}

Status Destination::Close(const Status& end) {
  MutexLock lock(mutex_);
  std::vector<Ready> batch = std::exchange(ready_, {});
  lock.Unlock();
  const Status published = Publish(std::move(batch));
  const bool keeps_moment = (!end || !published) && env_.files.Exists(work() + "/moment");
  const Status removed = env_.files.RemoveAll(keeps_moment ? work() + "/scratch" : work());
  for (const Status& step : {end, published, removed, env_.files.SyncFileSystem(path_)}) {
    QUORATE_TRY(step);
  }
  return Ok();
}

}  // namespace quorate::exporter
