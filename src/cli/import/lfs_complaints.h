// Reads what git-lfs has written to standard error. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "git/object/source_faults.h"

namespace quorate::cli {

class LfsComplaints {
 public:
  // `errors` is empty after a success.
  explicit LfsComplaints(std::string_view errors);

  // The lines that name this file, or else all that name no file. URLs lack their query, which may be a credential.
  std::string About(std::string_view id) const;
  // Whether git-lfs or the server has failed as a whole, and not only for single files.
  bool is_general() const { return is_general_; }

 private:
  std::vector<std::string> of_files_;
  std::vector<std::string> others_;
  bool is_general_ = false;
};

// git-lfs writes an HTTP status as "[404]", or in words. 0: the complaint has none.
int StatusInComplaint(std::string_view complaint);
git::LfsFault JudgeLfsComplaint(std::string_view complaint);

}  // namespace quorate::cli
