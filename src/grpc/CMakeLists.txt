find_package(Boost 1.81 CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)

quorate_module(grpc
  HEADERS
    call.h
    client_pool.h
    http2.h
    link.h
    protocol.h
    server.h
    wire.h
    yamux.h
  SOURCES
    call.cc
    client_pool.cc
    http2.cc
    link.cc
    protocol.cc
    server.cc
    wire.cc
    yamux.cc
  TESTS
    protocol_test.cc
    wire_test.cc
  DEPS base env peer net
  EXTERNAL absl::flat_hash_map
  PRIVATE_EXTERNAL fmt::fmt OpenSSL::SSL PkgConfig::nghttp2)

quorate_fuzzer(grpc protocol_fuzz.cc CORPUS grpc_protocol
  ONLY http2.cc protocol.cc wire.cc yamux.cc LINK absl::flat_hash_map PkgConfig::nghttp2)
