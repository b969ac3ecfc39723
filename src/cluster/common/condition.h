// Condition is the one model of a cluster's faults (src/health/README.md). It is a plain value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quorate::cluster {

// An error makes `cluster health` fail, and a warning does not.
enum class Severity : std::uint8_t { kWarning, kError };

struct Condition {
  std::string code;  // The code is stable, and is a heading in docs/runbooks.
  Severity severity = Severity::kError;
  // A node leaves its own name out of the text, as in "may have the wrong time". health::FindConditions() adds it.
  std::string text{};
  std::string remedy{};
  std::string subject{};  // The subject is "node 2", "partition 7", "archive" or "cluster".
  std::vector<std::string> advice{};  // These sentences go into the member `advice` of the status.
};

using Conditions = std::vector<Condition>;

inline const char* NameOf(Severity severity) {
  return severity == Severity::kWarning ? "warning" : "error";
}

}  // namespace quorate::cluster
