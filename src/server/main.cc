#include "server/command_line.h"
#include "server/notify.h"

int main(int argc, char** argv) {
  quorate::server::SurviveReloads();
  return quorate::server::Main(argc, argv);
}
