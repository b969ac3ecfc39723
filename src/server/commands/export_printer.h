// The output of `quorate export`. It prints each repository at once, also as JSON, and keeps only counts.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "exporter/report.h"

namespace quorate::server {

class ExportPrinter final : public exporter::Reporter {
 public:
  explicit ExportPrinter(bool json);

  void OnCount(std::size_t repositories) override;
  void OnStep(std::string_view step) override;
  void OnRepository(const exporter::Report& report) override;
  void OnWarning(const std::string& text) override;
  void OnDamage(const std::string& text) override;

  // Prints the totals, and returns the result of the command. With `needs_all`, even an unfinished fork is needed.
  Status Finish(const Status& end, bool needs_all);

 private:
  void ClearStep() const;
  void PrintTotals() QUORATE_REQUIRES(mutex_);

  const bool json_;
  const bool shows_steps_;
  Mutex mutex_;  // Also held while it prints.
  std::size_t count_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::size_t done_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::size_t with_tail_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::size_t unfinished_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::map<exporter::Outcome, std::size_t> outcomes_ QUORATE_GUARDED_BY(mutex_);
  std::string first_failed_ QUORATE_GUARDED_BY(mutex_);
  std::vector<std::string> warnings_ QUORATE_GUARDED_BY(mutex_);
  std::vector<std::string> errors_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::server
