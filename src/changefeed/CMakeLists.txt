quorate_module(changefeed
  HEADERS follow_loop.h
  SOURCES follow_loop.cc
  TESTS follow_loop_test.cc
  TEST_DEPS env_testing
  DEPS base env txn cluster)
