#include "cli/import/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

struct OmissionWords {
  std::string_view in_json;
  std::string_view in_table;
};

const OmissionWords& WordsOf(Omission::Kind kind) {
  static constexpr std::array<OmissionWords, 7> kWords = {{{"hooks", "hooks"},
                                                           {"settings", "settings"},
                                                           {"reference", "reference"},
                                                           {"lfs_file", "LFS file"},
                                                           {"lfs_config", "file"},
                                                           {"repositories", "repositories"},
                                                           {"lfs_lock", "LFS lock"}}};
  return kWords.at(static_cast<std::size_t>(kind));
}

// Names of files and references need not be UTF-8, which JSON needs.
Json ReportJson(const ImportReport& report) {
  Json left_out = Json::array();
  for (const Omission& one : report.left_out) {
    left_out.push_back({{"kind", WordsOf(one.kind).in_json},
                        {"name", EscapeControls(one.name)},
                        {"reason", EscapeControls(one.reason)},
                        {"missing", one.is_missing}});
  }
  return {{"name", EscapeControls(report.name)},
          {"source", EscapeControls(report.source)},
          {"result", report.Outcome(/*dry_run=*/false)},
          {"refs", report.refs},
          {"refs_sent", report.refs_sent},
          {"lfs_files", report.lfs_files},
          {"lfs_files_sent", report.lfs_files_sent},
          {"bytes_sent", report.bytes_sent},
          {"left_out", std::move(left_out)},
          {"warning", report.warning.empty() ? Json() : Json(EscapeControls(report.warning))},
          {"error", report.error.empty() ? Json() : Json(EscapeControls(report.error))}};
}

void PrintDetails(const ImportReport& report) {
  if (report.error.empty() && report.warning.empty() && report.left_out.empty()) {
    return;
  }
  Print("\n{} from {}\n", report.name, report.source);
  if (!report.error.empty()) {
    Print("  error: {}\n", report.error);
  }
  if (!report.warning.empty()) {
    Print("  warning: {}\n", report.warning);
  }
  for (const Omission& one : report.left_out) {
    Print("  {}: {} {}: {}\n", one.is_missing ? "missing" : "left out", WordsOf(one.kind).in_table,
          one.name, one.reason);
  }
}

}  // namespace

bool ImportReport::is_complete() const {
  return error.empty() && std::ranges::none_of(left_out, &Omission::is_missing);
}

std::string ImportReport::Outcome(bool dry_run) const {
  if (!is_complete()) {
    return error.empty() ? "incomplete" : "failed";
  }
  if (!is_new && !moved_head && refs_sent + lfs_files_sent == 0) {
    return "unchanged";
  }
  return fmt::format("{}{}", dry_run ? "would be " : "", is_new ? "imported" : "updated");
}

std::string MebibytesText(std::uint64_t bytes) {
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / (1 << 20));
}

void PrintImportTable(const std::vector<ImportReport>& reports, bool dry_run) {
  std::size_t width = std::string_view("REPOSITORY").size();
  for (const ImportReport& report : reports) {
    width = std::max(width, report.name.size());
  }
  const auto row = [width](std::string_view name, std::string_view outcome, std::string_view refs,
                           std::string_view files, std::string_view bytes) {
    Print("{:<{}}  {:<17}  {:>15}  {:>15}  {:>12}\n", name, width, outcome, refs, files, bytes);
  };
  row("REPOSITORY", "RESULT", "REFERENCES SENT", "LFS FILES SENT", "SIZE");
  for (const ImportReport& report : reports) {
    row(report.name, report.Outcome(dry_run),
        fmt::format("{} of {}", report.refs_sent, report.refs),
        fmt::format("{} of {}", report.lfs_files_sent, report.lfs_files),
        dry_run ? "-" : MebibytesText(report.bytes_sent));
  }
  std::ranges::for_each(reports, PrintDetails);
}

void PrintImportJson(const std::vector<ImportReport>& reports, bool dry_run) {
  Json list = Json::array();
  for (const ImportReport& report : reports) {
    list.push_back(ReportJson(report));
  }
  PrintJson({{"dry_run", dry_run}, {"repositories", std::move(list)}});
}

}  // namespace quorate::cli
