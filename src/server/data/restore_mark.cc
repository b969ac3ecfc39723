#include "server/data/restore_mark.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <sstream>
#include <vector>

#include "base/bytes.h"
#include "cluster/disk/data_directory.h"
#include "server/data/private_directory.h"
#include "server/data/unused_directory.h"

namespace quorate::server {
namespace {

std::string MarkOf(const std::string& data) {
  return data + "/restoring";
}

// As EmptyIfUnused() leaves it.
bool HasNoStore(const std::string& data, const std::vector<std::string>& names,
                env::FileSystem& files) {
  const Result<std::vector<std::string>> store = files.List(data + "/db");
  return std::ranges::all_of(names, cluster::MayLieInANewDirectory) && store &&
         std::ranges::all_of(*store, [](const std::string& name) { return name == "lost+found"; });
}

}  // namespace

Status CheckIsNotHalfRestored(const std::string& data) {
  std::error_code unknown;  // Opening the directory reports it.
  return !std::filesystem::exists(MarkOf(data), unknown)
             ? Ok()
             : Status(
                   Error(Code::kInvalidArgument,
                         fmt::format("the restore into {} has not ended, so it lacks repositories "
                                     "and users. Repeat `quorate restore` to resume",
                                     data)));
}

Result<std::optional<archive::Until>> FindBegunRestore(const std::string& data,
                                                       const std::string& what,
                                                       env::FileSystem& files) {
  std::error_code unknown;  // Making the directory reports it.
  std::vector<std::string> names = std::filesystem::exists(data, unknown)
                                       ? QUORATE_TRY(files.List(data))
                                       : std::vector<std::string>();
  const bool is_marked = std::erase(names, "restoring") > 0;
  std::erase(names, "lost+found");
  if (!is_marked &&
      (IsUnusedDirectory(data) || IsHalfEmptied(data) || HasNoStore(data, names, files))) {
    names.clear();
  }
  if (names.empty()) {
    return std::optional<archive::Until>();
  }
  if (!is_marked) {
    return Error(
        Code::kAlreadyExists,
        fmt::format(
            "{} is not empty, or its server still runs; restore into a new or unused directory",
            data));
  }
  std::istringstream mark(QUORATE_TRY(files.ReadFile(MarkOf(data))));
  std::string begun;
  archive::Until until;
  std::getline(mark, begun);
  if (begun != what ||
      !(mark >> until.unix_micros >> until.lsn.value >> until.manifest_unix_micros)) {
    return Error(
        Code::kAlreadyExists,
        fmt::format(
            "{} has a part of another restore ({}). Repeat that one, or empty the directory", data,
            Printable(begun)));
  }
  return std::optional(until);
}

Status BeginRestore(const std::string& data, const std::string& what, const archive::Until& until,
                    env::FileSystem& files) {
  QUORATE_TRY(CreatePrivateDirectory(data));
  const bool was_bootstrapped = files.Exists(data + "/VERSION");
  if (const bool emptied = QUORATE_TRY(EmptyIfUnused(data)); was_bootstrapped && !emptied) {
    return Error(Code::kAlreadyExists, fmt::format("a server has begun to use {}", data));
  }
  CloseToOthers(data);  // An unused directory may exist already, with wider permissions.
  // Not by a temporary file, which a kill would leave behind.
  const std::unique_ptr<env::WritableFile> mark = QUORATE_TRY(files.NewFile(MarkOf(data)));
  QUORATE_TRY(mark->Append(fmt::format("{}\n{} {} {}\n", what, until.unix_micros, until.lsn.value,
                                       until.manifest_unix_micros)));
  QUORATE_TRY(mark->Close());
  QUORATE_TRY(files.Sync(MarkOf(data)));
  return files.Sync(data);
}

Status EndRestore(const std::string& data, env::FileSystem& files) {
  QUORATE_TRY(cluster::DataDirectory::MarkRestored(data, files));
  QUORATE_TRY(files.RemoveAll(MarkOf(data)));
  return files.Sync(data);
}

}  // namespace quorate::server
