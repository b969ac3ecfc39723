find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

quorate_module(health COLD
  HEADERS checks.h tolerance.h verdict.h
  SOURCES checks.cc tolerance.cc verdict.cc
  TESTS verdict_test.cc
  DEPS base cluster archive
  EXTERNAL nlohmann_json::nlohmann_json
  PRIVATE_EXTERNAL fmt::fmt)
