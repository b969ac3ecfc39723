# Lets the programs in the build folder find the compiler's libstdc++ and libgcc_s, which the dynamic linker may not know.
#
# Sets quorate_runtime to the names of those libraries that are not the system's own, and links to them in runtime/.
# The links have a folder of their own, because other libraries in the compiler's folder would hide those of the system.

set(quorate_runtime "")
block(PROPAGATE quorate_runtime)
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/runtime)
  set(gcc ${CMAKE_CXX_COMPILER})
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang)  # It links with the libraries of g++: see QuorateTargets.cmake.
    set(gcc g++)
  endif()
  foreach(name libstdc++.so.6 libgcc_s.so.1)
    execute_process(COMMAND ${gcc} -print-file-name=${name}
                    OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
    if(NOT IS_ABSOLUTE "${library}")  # The compiler has no such library.
      continue()
    endif()
    file(REAL_PATH ${library} library)
    if(NOT library MATCHES "^(/usr)?/lib(64)?(/[^/]+-linux-gnu)?/[^/]+$")
      file(CREATE_LINK ${library} ${PROJECT_BINARY_DIR}/runtime/${name} SYMBOLIC)
      list(APPEND quorate_runtime ${name})
    endif()
  endforeach()
endblock()
if(quorate_runtime)
  list(APPEND CMAKE_BUILD_RPATH ${PROJECT_BINARY_DIR}/runtime)
endif()
