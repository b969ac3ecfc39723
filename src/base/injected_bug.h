// QUORATE_INJECTED(options, bug) is true where a test told the code to make a certain bug.
//
// Tests inject bugs to show that they would notice them. A module lists its bugs in a struct
// UnsafeOptions (unsafe_options.h) and defines functions that only misbehave in injected_bugs.cc.
// Nothing of this is in a build without tests (BUILD_TESTING=OFF, as in the preset `release`): the
// macro is constant false there, the struct is empty, and injected_bugs.cc is not compiled.
#pragma once

#ifdef QUORATE_NO_INJECTED_BUGS
#define QUORATE_INJECTED(options, bug) false
#else
#define QUORATE_INJECTED(options, bug) ((options).bug)
#endif
