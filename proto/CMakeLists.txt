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
target_compile_features(quorate_proto PUBLIC cxx_std_20)
target_include_directories(quorate_proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(quorate_proto PUBLIC protobuf::libprotobuf)
if(QUORATE_SANITIZE)
  target_compile_options(quorate_proto PUBLIC -fsanitize=${QUORATE_SANITIZE})
endif()
add_library(quorate::proto ALIAS quorate_proto)
