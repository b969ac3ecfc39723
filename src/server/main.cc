#include "server/command_line.h"
#include "server/notify.h"

// Read by jemalloc, where it is linked in. Without this thread an idle server never gives freed memory back to the system.
extern "C" {
const char* malloc_conf = "background_thread:true,max_background_threads:1";
}

int main(int argc, char** argv) {
  quorate::server::SurviveReloads();
  return quorate::server::Main(argc, argv);
}
