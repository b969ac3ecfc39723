find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)

quorate_module(peer
  HEADERS
    certificates.h
    internal/asio.h
    internal/caller.h
    internal/connection.h
    internal/core.h
    internal/dial.h
    internal/frame.h
    internal/hello.h
    internal/lane.h
    internal/listener.h
    internal/other_node.h
    internal/peer_metrics.h
    internal/pem_context.h
    internal/single_calls.h
    internal/socket.h
    internal/certificate_probe.h
    links.h
    listen.h
    make_certificates.h
    refusal.h
    resolver.h
    tcp_links.h
    tls_context.h
    tls_options.h
  SOURCES
    certificates.cc
    internal/caller.cc
    internal/connection.cc
    internal/core.cc
    internal/dial.cc
    internal/frame.cc
    internal/hello.cc
    internal/lane.cc
    internal/listener.cc
    internal/other_node.cc
    internal/peer_metrics.cc
    internal/pem_context.cc
    internal/single_calls.cc
    internal/socket.cc
    internal/certificate_probe.cc
    listen.cc
    make_certificates.cc
    resolver.cc
    tcp_links.cc
  TESTS
    certificates_test.cc
    internal/connection_test.cc
    internal/frame_test.cc
    internal/hello_test.cc
    internal/wire_bytes_test.cc
    listen_test.cc
    resolver_test.cc
    tcp_links_test.cc
    testing/memory_links_test.cc
  TEST_DEPS peer_testing env_testing
  DEPS base env
  EXTERNAL quorate::asio
  PRIVATE_EXTERNAL quorate::proto fmt::fmt OpenSSL::SSL)

quorate_testing(peer
  HEADERS testing/memory_links.h
  SOURCES testing/memory_links.cc)
