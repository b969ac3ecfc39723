// Lists the references of a source, and decides which of them a server can hold.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/import/address.h"
#include "cli/import/git_folder.h"

namespace quorate::cli {

// Full names, and hexadecimal ids.
using RefIds = std::map<std::string, std::string>;

inline constexpr std::string_view kSymbolicPrefix = "ref: ";

struct RefListing {
  struct Skipped {
    std::string reason;
    bool is_missing = false;  // Omission::is_missing
  };

  RefIds refs{};
  std::string head{};  // "ref: BRANCH", or an id. Empty: it cannot be imported, or is not known.
  std::map<std::string, Skipped>
      skipped{};  // Not in `refs`. The server's references of these names stay.
  std::vector<std::string> symbolic{};  // Among `refs`.

  bool is_detached() const { return !head.empty() && !head.starts_with(kSymbolicPrefix); }
  // The references, and a detached HEAD.
  RefIds Tips() const;
  // `name` may be HEAD.
  void Skip(const std::string& name, std::string reason, bool is_missing);
};

Result<RefListing> ListFolder(const GitFolder& folder);
// Does not know the types of the objects, nor a HEAD whose branch does not exist.
Result<RefListing> ListRemote(const SourceAddress& address, const GitFolder& clone);

}  // namespace quorate::cli
