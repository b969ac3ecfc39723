quorate_module(changefeed COLD
  HEADERS follow_loop.h receiver_queues.h
  SOURCES follow_loop.cc receiver_queues.cc
  TESTS follow_loop_test.cc receiver_queues_test.cc
  TEST_DEPS env_testing
  DEPS base env txn cluster)
