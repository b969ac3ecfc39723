#include "server/commands/export_printer.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <cstdio>

#include "base/byte_size.h"
#include "base/utf8.h"
#include "cli/common/answers.h"
#include "cli/common/flag_names.h"
#include "cli/common/terminal.h"

namespace quorate::server {
namespace {

constexpr std::string_view kExportJsonBegin = "{\"repositories\":[";

std::string_view WordOfOutcome(exporter::Outcome outcome) {
  constexpr std::array kWords = {"exported", "unchanged", "lacking", "incomplete", "failed"};
  return kWords.at(static_cast<std::size_t>(outcome));
}

// The name of a reference need not be UTF-8.
std::string JsonLine(const cli::Json& value) {
  return cli::EscapeControlsInJson(value.dump(-1, ' ', false, cli::Json::error_handler_t::replace));
}

cli::Json JsonOfExport(const exporter::Report& report) {
  cli::Json tail = cli::Json::array();
  for (const exporter::TailMove& move : report.tail) {
    tail.push_back({{"lsn", move.lsn},
                    {"name", move.name},
                    {"old", move.before},
                    {"new", move.after},
                    {"kept_as", move.kept_as}});
  }
  return {{"name", report.name},
          {"result", WordOfOutcome(report.outcome)},
          {"path", report.path},
          {"references", report.references},
          {"lfs_files", report.lfs_files},
          {"bytes", report.bytes},
          {"tail", tail},
          {"warnings", report.warnings},
          {"errors", report.errors}};
}

void PrintExport(const exporter::Report& report) {
  cli::Print("{}: {}", report.name, WordOfOutcome(report.outcome));
  if (!report.path.empty()) {
    cli::Print(", {}, {}, {}", cli::Quantity(report.references, "reference", "references"),
               cli::Quantity(report.lfs_files, "LFS file", "LFS files"),
               ReadableSize(report.bytes));
  }
  if (report.outcome == exporter::Outcome::kIncomplete) {
    cli::Print(", in {}", report.path);
  }
  cli::Print("{}\n",
             report.outcome == exporter::Outcome::kLacking ? ", this node has no replica" : "");
  for (const exporter::TailMove& move : report.tail) {
    cli::Print("  may be unacknowledged: {} {} -> {} (entry {}){}\n", move.name,
               move.before.empty() ? "none" : move.before, move.after.empty() ? "none" : move.after,
               move.lsn, move.kept_as.empty() ? "" : "; the old value is " + move.kept_as);
  }
  for (const std::string& warning : report.warnings) {
    cli::Print("  warning: {}\n", warning);
  }
  for (const std::string& error : report.errors) {
    cli::Print("  error: {}\n", cli::NameFlags(error));
  }
}

}  // namespace

ExportPrinter::ExportPrinter(bool json) : json_(json), shows_steps_(::isatty(STDERR_FILENO) == 1) {
}

void ExportPrinter::ClearStep() const {
  if (shows_steps_) {
    fmt::print(stderr, "\x1b[K");
  }
}

void ExportPrinter::OnCount(std::size_t repositories) {
  const MutexLock lock(mutex_);
  count_ = repositories;
}

// The terminal does not wrap this line, because the next one could not replace it.
void ExportPrinter::OnStep(std::string_view step) {
  if (shows_steps_) {
    const MutexLock lock(mutex_);
    fmt::print(stderr, "\x1b[K\x1b[?7l[{}/{}] {}\x1b[?7h\r", done_, count_, VisibleText(step));
  }
}

void ExportPrinter::OnRepository(const exporter::Report& report) {
  const MutexLock lock(mutex_);
  ClearStep();
  ++done_;
  ++outcomes_[report.outcome];
  with_tail_ += report.tail.empty() ? 0U : 1U;
  unfinished_ += report.is_unfinished ? 1U : 0U;
  if (first_failed_.empty() && !report.errors.empty()) {
    first_failed_ = report.name;
  }
  if (json_) {
    fmt::print("{}{}\n", done_ == 1 ? kExportJsonBegin : ",", JsonLine(JsonOfExport(report)));
  } else {
    cli::Print("[{}/{}] ", done_, count_);
    PrintExport(report);
  }
  static_cast<void>(std::fflush(stdout));
}

void ExportPrinter::OnWarning(const std::string& text) {
  const MutexLock lock(mutex_);
  warnings_.push_back(text);
  if (!json_) {
    cli::Print("warning: {}\n", text);
  }
}

void ExportPrinter::OnDamage(const std::string& text) {
  const MutexLock lock(mutex_);
  errors_.push_back(text);
  if (!json_) {
    cli::Print("error: {}\n", text);
  }
}

void ExportPrinter::PrintTotals() {
  cli::Print("{}", cli::Quantity(count_, "repository", "repositories"));
  for (const auto& [outcome, count] : outcomes_) {
    cli::Print(", {} {}", count, WordOfOutcome(outcome));
  }
  cli::Print("\n");
  if (with_tail_ > 0) {
    cli::Print("{} of them have references that may be unacknowledged\n", with_tail_);
  }
}

Status ExportPrinter::Finish(const Status& end, bool needs_all) {
  using exporter::Outcome;
  const MutexLock lock(mutex_);
  ClearStep();
  if (!end) {
    errors_.push_back(end.error().message());
  }
  if (json_) {
    fmt::print("{}],\"warnings\":{},\"errors\":{}}}\n", done_ == 0 ? kExportJsonBegin : "",
               JsonLine(warnings_), JsonLine(errors_));
  } else if (end || done_ > 0) {
    PrintTotals();
  }
  static_cast<void>(std::fflush(stdout));
  QUORATE_TRY(end);
  if (const std::size_t bad = outcomes_[Outcome::kIncomplete] + outcomes_[Outcome::kFailed];
      bad > 0) {
    return Error(Code::kCorruption,
                 fmt::format("{} of {} repositories are incomplete or have failed, the first: {}",
                             bad, count_, first_failed_));
  }
  if (const std::size_t lacking = outcomes_[Outcome::kLacking] - (needs_all ? 0 : unfinished_);
      lacking > 0) {
    return Error(Code::kNotFound,
                 fmt::format("this node and the folder lack {} of {} repositories; export other "
                             "nodes to the same folder, or export the archive",
                             lacking, count_));
  }
  return errors_.empty() ? Ok() : Status(Error(Code::kCorruption, errors_.front()));
}

}  // namespace quorate::server
