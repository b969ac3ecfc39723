find_package(Boost 1.81 REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)

quorate_module(net
  HEADERS
    asio.h
    certificate_watch.h
    client.h
    connection.h
    context_life.h
    hop.h
    listener.h
    pace.h
    side_tasks.h
    stream.h
  SOURCES
    certificate_watch.cc
    listener.cc
    stream.cc
  TESTS
    client_test.cc
    pace_test.cc
  DEPS base env peer
  EXTERNAL Boost::headers
  PRIVATE_EXTERNAL fmt::fmt OpenSSL::SSL)
