// What became of the import of one repository, and the table and the JSON document of all.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli {

inline constexpr std::string_view kAllowMissingLfs = "--allow-missing-lfs";

// Something of the source that the server does not have afterwards, or the reverse.
struct Omission {
  enum class Kind : std::uint8_t {
    kHooks,
    kSettings,
    kReference,
    kLfsFile,
    kLfsConfig,
    kRepositories,
    kLfsLock
  };

  Kind kind;
  std::string name;
  std::string reason;
  bool is_missing = false;  // A part of the history has not arrived, so the command fails.
};

struct ImportReport {
  std::string name{};
  std::string source{};  // Without credentials.
  bool is_new = false;   // This run began or continued the first import.
  bool moved_head = false;
  std::uint64_t refs = 0;  // Of the source.
  std::uint64_t refs_sent = 0;
  std::uint64_t lfs_files = 0;
  std::uint64_t lfs_files_sent = 0;
  std::uint64_t bytes_sent = 0;
  std::vector<Omission> left_out{};
  std::string error{};
  std::string warning{};

  bool is_complete() const;
  // imported, updated, unchanged, incomplete or failed. After a dry run the first two begin with "would be".
  std::string Outcome(bool dry_run) const;
};

// Takes a line that shows what a long import does.
using ShowProgress = std::function<void(const std::string& line)>;

std::string MebibytesText(std::uint64_t bytes);

void PrintImportTable(const std::vector<ImportReport>& reports, bool dry_run);
void PrintImportJson(const std::vector<ImportReport>& reports, bool dry_run);

}  // namespace quorate::cli
