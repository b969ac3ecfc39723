# Installs the libraries of QuorateRuntime.cmake in lib/quorate, where only quorate and quorate-ssh search (decision 0092).
# This file must follow the rules that install those programs.

if(NOT quorate_runtime)
  return()
endif()

set(stripped ${PROJECT_BINARY_DIR}/packaging/runtime)
file(MAKE_DIRECTORY ${stripped})
find_program(OBJCOPY objcopy REQUIRED)
foreach(name IN LISTS quorate_runtime)
  install(CODE "execute_process(COMMAND \"${OBJCOPY}\" --strip-unneeded \"${PROJECT_BINARY_DIR}/runtime/${name}\" \"${stripped}/${name}\"
                                COMMAND_ERROR_IS_FATAL ANY)" COMPONENT server)
  install(FILES ${stripped}/${name} DESTINATION lib/quorate COMPONENT server)
endforeach()

configure_file(${PROJECT_SOURCE_DIR}/packaging/gcc-runtime.txt.in ${stripped}/gcc-runtime.txt @ONLY)
install(FILES ${stripped}/gcc-runtime.txt DESTINATION ${CMAKE_INSTALL_DATADIR}/licenses/quorate COMPONENT server)

# The installation replaces the whole RPATH, because CMake's own way has two faults. It keeps the folder that some compilers
# add to each program. It also pads the RPATH in the build folder with empty entries, which mean the current directory.
function(quorate_install_rpath target component)
  file(RELATIVE_PATH from_program ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_PREFIX}/lib/quorate)
  set(installed $ORIGIN/${from_program} ${CMAKE_INSTALL_RPATH})
  set_target_properties(${target} PROPERTIES BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH_USE_LINK_PATH ON
                                             INSTALL_RPATH "${CMAKE_BUILD_RPATH};${installed}")
  list(JOIN installed : installed)
  install(CODE "
    cmake_path(APPEND CMAKE_INSTALL_PREFIX \"${CMAKE_INSTALL_BINDIR}\" ${target} OUTPUT_VARIABLE program)
    if(EXISTS \"\$ENV{DESTDIR}\${program}\")
      file(RPATH_SET FILE \"\$ENV{DESTDIR}\${program}\" NEW_RPATH [[${installed}]])
    endif()" COMPONENT ${component})
endfunction()
quorate_install_rpath(quorate server)
quorate_install_rpath(quorate-ssh ssh)
