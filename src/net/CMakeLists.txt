set(Boost_USE_STATIC_LIBS ON)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS context)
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
    internal/stack_switch.h
    listener.h
    pace.h
    port_prober.h
    fiber.h
    side_tasks.h
    signal.h
    stream.h
  SOURCES
    certificate_watch.cc
    listener.cc
    fiber.cc
    port_prober.cc
    stream.cc
  TESTS
    client_test.cc
    pace_test.cc
    port_prober_test.cc
    fiber_test.cc
  DEPS base env peer
  EXTERNAL quorate::asio
  PRIVATE_EXTERNAL Boost::context fmt::fmt OpenSSL::SSL)

# When it optimizes, GCC inlines Asio's operator new of a coroutine frame but not its operator delete, and reports the pair as mismatched.
target_compile_options(quorate_net PUBLIC $<$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<CONFIG:Debug>>>:-Wno-mismatched-new-delete>)
