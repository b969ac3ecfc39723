# cmake --install and the Debian packages (tools/package).
#
# Components: server, ssh, and debug for the symbols. The program's manual and completions come from the program itself.

include(GNUInstallDirs)
set(packaging ${PROJECT_SOURCE_DIR}/packaging)
set(made ${PROJECT_BINARY_DIR}/packaging)

# GNUInstallDirs warns unless it knows the system and the size of a pointer.
install(CODE "
  set(CMAKE_SYSTEM_NAME ${CMAKE_SYSTEM_NAME})
  set(CMAKE_SIZEOF_VOID_P ${CMAKE_SIZEOF_VOID_P})
  set(CMAKE_INSTALL_BINDIR \"${CMAKE_INSTALL_BINDIR}\")
  set(CMAKE_INSTALL_LIBDIR \"${CMAKE_INSTALL_LIBDIR}\")
  set(CMAKE_INSTALL_SYSCONFDIR \"${CMAKE_INSTALL_SYSCONFDIR}\")
  include(\"${CMAKE_CURRENT_LIST_DIR}/QuorateInstallSettings.cmake\")" ALL_COMPONENTS)

install(TARGETS quorate COMPONENT server)
install(FILES $<TARGET_FILE:quorate>.debug DESTINATION lib/debug\${CMAKE_INSTALL_FULL_BINDIR} COMPONENT debug)

file(MAKE_DIRECTORY ${made})
install(CODE "
  foreach(file \"manual;quorate.1\" \"completion;bash;quorate.bash\")
    list(POP_BACK file name)
    execute_process(COMMAND $<TARGET_FILE:quorate> \${file} OUTPUT_FILE ${made}/\${name} COMMAND_ERROR_IS_FATAL ANY)
  endforeach()
  quorate_compress(\"${made}/quorate.1\")" COMPONENT server)
install(FILES ${made}/quorate.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT server)
install(FILES ${made}/quorate.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME quorate COMPONENT server)

install(CODE "configure_file(\"${packaging}/quorate.service.in\" \"${made}/quorate.service\" @ONLY)" COMPONENT server)
install(FILES ${made}/quorate.service DESTINATION lib/systemd/system COMPONENT server)
install(FILES ${packaging}/sysusers.conf DESTINATION lib/sysusers.d RENAME quorate.conf COMPONENT server)

set(installed_config ${made}/quorate.toml)
include(QuorateInstalledConfig)
install(CODE "quorate_install_setting(\"${made}/quorate.toml\" quorate/quorate.toml)" COMPONENT server)

install(CODE "quorate_copy_pages(\"${PROJECT_SOURCE_DIR}/docs\" \"${made}/docs\")" COMPONENT server)
install(DIRECTORY ${made}/docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT server)
install(CODE "quorate_copy_changelog(\"${PROJECT_SOURCE_DIR}/CHANGELOG.md\" \"${made}/CHANGELOG.md\")" COMPONENT server)
install(FILES ${made}/CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT server)
# The examples have the layout of packaging/, because the pages link to them.
install(DIRECTORY ${packaging}/container ${packaging}/monitoring DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT server)
install(FILES ${packaging}/haproxy.cfg ${packaging}/nginx.conf ${packaging}/quorate.toml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT server)
install(FILES ${packaging}/ssh/sshd_config.conf DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/ssh COMPONENT server)

# The build collects the licences, because `sudo cmake --install` does not see the crates of the user.
# They are not below doc/, which slim container images leave out.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(collect ${CMAKE_CURRENT_LIST_DIR}/collect_licenses.py)
add_custom_target(quorate_licenses COMMAND ${Python3_EXECUTABLE} ${collect} ${CARGO_EXECUTABLE} ${made}/licenses
                  COMMENT "Collecting licences" VERBATIM)
add_dependencies(quorate_licenses quorate_engine_build)
add_dependencies(quorate quorate_licenses)
install(DIRECTORY ${made}/licenses/ DESTINATION ${CMAKE_INSTALL_DATADIR}/licenses/quorate COMPONENT server)

install(TARGETS quorate-ssh COMPONENT ssh OPTIONAL)  # Whoever builds only the server installs only that.
install(FILES $<TARGET_FILE:quorate-ssh>.debug DESTINATION lib/debug\${CMAKE_INSTALL_FULL_BINDIR} COMPONENT debug OPTIONAL)
install(CODE "quorate_install_setting(\"${packaging}/ssh/sshd_config.conf\" ssh/sshd_config.d/quorate.conf)" COMPONENT ssh)
install(FILES ${packaging}/ssh/sysusers.conf DESTINATION lib/sysusers.d RENAME quorate-ssh.conf COMPONENT ssh)

include(QuorateInstallRuntime)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "Quorate maintainers <maintainers@quorate.example>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Transactional, replicated Git server")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_COMPONENTS_ALL server ssh debug)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(version ${PROJECT_VERSION})
set(built now)
if(QUORATE_COMMIT)  # A later build is a later version.
  string(APPEND version "+${QUORATE_COMMIT_TIME}.${QUORATE_COMMIT}")
  string(REGEX REPLACE "(....)$" " \\1" built ${QUORATE_COMMIT_TIME})
  # Each system has other libraries, and its package must replace that of its predecessor.
  cmake_host_system_information(RESULT system QUERY DISTRIB_ID DISTRIB_VERSION_ID)
  string(REGEX REPLACE "[^a-z0-9.]" "" system "${system}")
  if(system)
    string(APPEND version ".${system}")
  endif()
endif()
set(CPACK_DEBIAN_PACKAGE_VERSION ${version})

# Debian's policy requires a changelog and a copyright file in each package.
execute_process(COMMAND date --utc --rfc-email --date ${built} OUTPUT_VARIABLE date OUTPUT_STRIP_TRAILING_WHITESPACE)
configure_file(${packaging}/debian/changelog.in ${made}/changelog @ONLY)
install(CODE "quorate_compress(\"${made}/changelog\")" ALL_COMPONENTS)
set(notices ${made}/changelog.gz ${packaging}/debian/copyright)
install(FILES ${notices} DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT server)
install(FILES ${notices} DESTINATION ${CMAKE_INSTALL_DOCDIR}-ssh COMPONENT ssh)
install(FILES ${notices} DESTINATION ${CMAKE_INSTALL_DOCDIR}-dbgsym COMPONENT debug)

set(CPACK_DEBIAN_SERVER_PACKAGE_NAME quorate)
set(CPACK_DEBIAN_SERVER_PACKAGE_SECTION vcs)
set(CPACK_DEBIAN_SERVER_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "git (>= 1:2.39), bzip2, tzdata, ca-certificates, procps, systemd | systemd-sysusers | adduser")
set(CPACK_DEBIAN_SERVER_PACKAGE_SUGGESTS "git-filter-repo, libnss-wrapper, openssh-client, sqop")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
  "${packaging}/debian/conffiles;${packaging}/debian/postinst;${packaging}/debian/prerm;${packaging}/debian/postrm")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_COMPONENT_SERVER_DESCRIPTION "Quorate serves Git repositories over HTTP and HTTPS. Every push is a
transaction. A cluster replicates each repository with Raft, so three nodes
survive the loss of one without losing an acknowledged push.

This package contains the server, its command line and a systemd unit.")
set(CPACK_DEBIAN_SSH_PACKAGE_NAME quorate-ssh)
set(CPACK_DEBIAN_SSH_PACKAGE_SECTION vcs)
set(CPACK_DEBIAN_SSH_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_SSH_PACKAGE_DEPENDS "quorate (>= ${version}), openssh-server")  # That package has the compiler's libraries.
set(CPACK_DEBIAN_SSH_PACKAGE_CONTROL_EXTRA
  "${packaging}/ssh/conffiles;${packaging}/ssh/preinst;${packaging}/ssh/postinst;${packaging}/ssh/postrm")
set(CPACK_DEBIAN_SSH_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_COMPONENT_SSH_DESCRIPTION "This package adds Git over SSH to Quorate. It creates the account git and
configures OpenSSH to pass that account's sessions to the server.")
set(CPACK_DEBIAN_DEBUG_PACKAGE_NAME quorate-dbgsym)
set(CPACK_DEBIAN_DEBUG_PACKAGE_SECTION debug)
set(CPACK_COMPONENT_DEBUG_DESCRIPTION "This package contains the debug symbols of quorate and quorate-ssh.")
include(CPack)
