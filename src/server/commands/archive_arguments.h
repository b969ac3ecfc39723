// What the commands have in common that work with an archive alone.
#pragma once

#include <cstdint>
#include <string>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "base/result.h"

namespace quorate::server {

struct ArchiveArguments {
  archive::ArchivePlace archive;
  std::string data;
  std::string config_file;  // Empty: there is no LFS bucket.
  std::string until;        // Empty: everything.
  std::string repository;   // Empty: all.
  std::uint64_t lsn = 0;    // 0: no limit.
  std::string keep;         // Empty: as the server has it.
  bool approximate = false;
  bool skip_failing = false;
  bool revive_access = false;
  bool revive_purged = false;
  bool dry_run = false;
  bool in_full = false;
};

Result<archive::Until> UntilOf(const ArchiveArguments& arguments);

// Lets the requests to a bucket be repeated for minutes, with a line on standard error.
archive::ArchivePlace WithPatience(archive::ArchivePlace place);
// Opens the archive, which must be one, WithPatience().
Result<archive::ArchiveFiles> OpenArchive(const ArchiveArguments& arguments,
                                          env::FileSystem& files);

// What is to be restored or exported. Fails before anything is written, if that is nothing.
Result<archive::Contents> ChooseContents(const archive::ArchiveFiles& files,
                                         const archive::Until& until,
                                         const ArchiveArguments& arguments);

// Makes a new private directory below --scratch, or below the temporary directory. The caller removes it.
Result<std::string> MakeScratch(const ArchiveArguments& arguments);

std::int64_t NowInMicroseconds();
// "2026-12-31 23:59:59", in UTC.
std::string MomentText(std::int64_t unix_micros);

}  // namespace quorate::server
