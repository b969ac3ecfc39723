// Initialisation and error messages for every use of libgit2.
#pragma once

#include <string>

namespace quorate::git {

// Initialises the library once per process; later calls are cheap. Turns off its cache of parsed
// objects, because we read each object once and thousands of stores would each have a cache.
void StartLibgit2();

// Returns the library's message for the last failure on this thread.
std::string Libgit2Message();

}  // namespace quorate::git
