// The file in which an exported repository carries its purge list to an import.
#pragma once

namespace quorate::git {

// Lies beside `config`. Each line has one id in hexadecimal.
inline constexpr const char* kPurgeListFile = "quorate-export-purged";

}  // namespace quorate::git
