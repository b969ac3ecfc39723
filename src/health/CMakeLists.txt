find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

quorate_module(health COLD
  HEADERS json_members.h status_json.h tolerance.h troubles.h verdict.h
  SOURCES json_members.cc status_json.cc tolerance.cc troubles.cc verdict.cc
  TESTS verdict_test.cc
  DEPS base
  EXTERNAL nlohmann_json::nlohmann_json
  PRIVATE_EXTERNAL fmt::fmt)
