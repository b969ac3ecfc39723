#include <string_view>

#include "git/rules/pattern_process.h"
#include "gitlab/lfs_filter.h"
#include "server/command_line.h"
#include "server/data/restore_test_process.h"
#include "server/process/notify.h"
#include "service/read/markdown_process.h"

// Read by jemalloc, where it is linked in. Without this thread an idle server never gives freed memory back to the system.
extern "C" {
const char* malloc_conf = "background_thread:true,max_background_threads:1";
}

int main(int argc, char** argv) {
  if (argc == 2 && argv[1] == quorate::git::kPatternProcessArgument) {
    return quorate::git::RunPatternProcess();
  }
  if (argc == 2 && argv[1] == quorate::gitlab::kLfsFilterArgument) {
    return quorate::gitlab::RunLfsFilter();
  }
  if (argc == 2 && argv[1] == quorate::server::kRestoreTestProcessArgument) {
    return quorate::server::RunRestoreTestProcess();
  }
  if (argc == 2 && argv[1] == quorate::service::kMarkdownProcessArgument) {
    return quorate::service::RunMarkdownProcess();
  }
  if (argc >= 2 && argv[1] == std::string_view("serve")) {
    quorate::server::SurviveReloads();
  }
  return quorate::server::Main(argc, argv);
}
