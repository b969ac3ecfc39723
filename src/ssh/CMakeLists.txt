find_package(Boost 1.81 CONFIG REQUIRED)
find_package(ZLIB REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

# The fuzzer replaces the connection, and needs no look-up of keys.
set_source_files_properties(key_lookup.cc server_connection.cc PROPERTIES UNITY_GROUP connection)

quorate_module(ssh
  HEADERS command.h key_lookup.h refusal.h server_connection.h session.h
  SOURCES command.cc key_lookup.cc refusal.cc server_connection.cc session.cc
  TESTS command_test.cc key_lookup_test.cc session_test.cc
  TEST_DEPS env git_testing
  DEPS base git
  PRIVATE_EXTERNAL Boost::headers fmt::fmt nlohmann_json::nlohmann_json ZLIB::ZLIB)

# A program of its own, because sshd starts it three times for each connection: with few libraries it starts at once.
add_executable(quorate-ssh main.cc)
target_link_libraries(quorate-ssh PRIVATE quorate::ssh fmt::fmt)
target_link_options(quorate-ssh PRIVATE -Wl,--as-needed,--gc-sections)
quorate_split_symbols(quorate-ssh)

quorate_fuzzer(ssh session_fuzz.cc CORPUS ssh_session
  ONLY command.cc refusal.cc session.cc ../git/protocol/fetch_conversation.cc ../git/object/object_id.cc ../git/pack/pack_end.cc ../git/protocol/pkt_line.cc ../git/protocol/protocol.cc ../git/protocol/push_request.cc
  LINK nlohmann_json::nlohmann_json ZLIB::ZLIB)
