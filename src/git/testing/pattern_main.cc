// The child of a PatternProcess for unit tests, whose own main() runs tests.
#include "git/rules/pattern_process.h"

int main() {
  return quorate::git::RunPatternProcess();
}
