# Code generated from the .proto files: a target of its own, without our warnings. Only .cc files
# include it: "proto/<name>.pb.h".
find_package(Protobuf REQUIRED)

set(generated)
foreach(name access cluster log_entry peer_hello refer webhook)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/proto/${name})
  add_custom_command(
    OUTPUT ${out}.pb.cc ${out}.pb.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_CURRENT_BINARY_DIR}/proto
    COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR}
            --cpp_out=${CMAKE_CURRENT_BINARY_DIR}/proto ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto
    DEPENDS ${name}.proto
    VERBATIM)
  list(APPEND generated ${out}.pb.cc ${out}.pb.h)
endforeach()

add_custom_target(quorate_generated DEPENDS ${generated})  # Headers that are made, for tools/lint.
add_library(quorate_proto STATIC ${generated})
target_compile_features(quorate_proto PUBLIC cxx_std_23)
target_include_directories(quorate_proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(quorate_proto PUBLIC protobuf::libprotobuf)
target_compile_options(quorate_proto PRIVATE -g1)
if(QUORATE_SANITIZE)
  target_compile_options(quorate_proto PUBLIC -fsanitize=${QUORATE_SANITIZE})
endif()
add_library(quorate::proto ALIAS quorate_proto)

# Gitaly's messages, without descriptors and in one unit: each further unit would add seconds.
set(gitaly_protos gitlab.proto)
foreach(name analysis blob cleanup commit conflicts diff errors objectpool operations packfile praefect ref remote repository
             server shared smarthttp ssh)
  list(APPEND gitaly_protos gitaly/${name}.proto)
endforeach()
set(made ${CMAKE_CURRENT_BINARY_DIR}/lite)
list(TRANSFORM gitaly_protos REPLACE "\\.proto$" ".pb.cc" OUTPUT_VARIABLE gitaly_sources)
list(TRANSFORM gitaly_protos REPLACE "(.*)\\.proto$" "${made}/\\1.pb.h" OUTPUT_VARIABLE gitaly_made)
list(TRANSFORM gitaly_sources REPLACE ".+" "#include \"\\0\"\n" OUTPUT_VARIABLE includes)
list(JOIN includes "" includes)
file(CONFIGURE OUTPUT ${made}/all.cc CONTENT "${includes}")
list(TRANSFORM gitaly_sources PREPEND ${made}/)
list(APPEND gitaly_made ${made}/gitaly/schema.inc)  # The descriptors as data, to find unknown fields.
add_custom_command(
  OUTPUT ${gitaly_sources} ${gitaly_made}
  COMMAND protobuf::protoc --proto_path=. --proto_path=${Protobuf_INCLUDE_DIR} --cpp_out=lite:${made}
          --include_imports --descriptor_set_out=${made}/schema.pb ${gitaly_protos}
  COMMAND ${CMAKE_COMMAND} -DIN=${made}/schema.pb -DOUT=${made}/gitaly/schema.inc -P ${PROJECT_SOURCE_DIR}/cmake/ListBytes.cmake
  DEPENDS ${gitaly_protos}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  VERBATIM)
add_custom_target(quorate_gitaly_generated DEPENDS ${gitaly_made})
add_dependencies(quorate_generated quorate_gitaly_generated)
add_library(quorate_gitaly_proto STATIC ${made}/all.cc)
add_dependencies(quorate_gitaly_proto quorate_gitaly_generated)
target_compile_features(quorate_gitaly_proto PUBLIC cxx_std_23)
target_include_directories(quorate_gitaly_proto SYSTEM PUBLIC ${made})
target_link_libraries(quorate_gitaly_proto PUBLIC protobuf::libprotobuf)
# More optimization doubles the time to compile, and debug information of accessors helps nobody.
target_compile_options(quorate_gitaly_proto PRIVATE -g0)
if(QUORATE_SANITIZE)
  target_compile_options(quorate_gitaly_proto PUBLIC -fsanitize=${QUORATE_SANITIZE})
else()
  target_compile_options(quorate_gitaly_proto PRIVATE $<$<NOT:$<CONFIG:Debug>>:-O1>)
endif()
