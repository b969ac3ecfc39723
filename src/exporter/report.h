// What an export reports. docs/operating/exporting.md explains the words.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::exporter {

// A change of a reference or HEAD in the tail of a log.
struct TailMove {
  std::uint64_t lsn = 0;
  std::string name{};
  // An id in hexadecimal, or the target of a symbolic reference. Empty: there is no such reference.
  std::string before{};
  std::string after{};
  std::string kept_as{};  // The reference that has `before`, if `after` does not contain it.
};

enum class Outcome : std::uint8_t { kExported, kUnchanged, kLacking, kIncomplete, kFailed };

struct Report {
  std::string name{};
  Outcome outcome = Outcome::kExported;
  std::string path{};  // Empty: nothing was written.
  std::uint64_t references = 0;
  std::uint64_t lfs_files = 0;
  std::uint64_t bytes = 0;
  std::vector<TailMove> tail{};
  std::vector<std::string> warnings{};
  std::vector<std::string> errors{};
  bool is_unfinished =
      false;  // It is lacking because its creation has not ended. No node may have it.
};

// Called from several threads at once.
class Reporter {
 public:
  virtual ~Reporter() = default;

  // Precedes the first repository.
  virtual void OnCount(std::size_t repositories) = 0;
  virtual void OnStep(std::string_view step) = 0;
  virtual void OnRepository(const Report& report) = 0;
  // Both concern the source as a whole. After damage, the export goes on and fails at its end.
  virtual void OnWarning(const std::string& text) = 0;
  virtual void OnDamage(const std::string& text) = 0;
};

}  // namespace quorate::exporter
