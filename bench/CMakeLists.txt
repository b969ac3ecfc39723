# The load driver shares nothing with the server but base.
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(ZLIB REQUIRED)
find_package(OpenSSL REQUIRED)

add_executable(quorate-load EXCLUDE_FROM_ALL
  load/connection.cc load/main.cc load/push_pack.cc load/statistics.cc load/workload.cc)
target_include_directories(quorate-load PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(quorate-load PRIVATE quorate::base CLI11::CLI11 nlohmann_json::nlohmann_json ZLIB::ZLIB OpenSSL::Crypto)

# The engine without a network.
find_package(fmt REQUIRED)
add_executable(quorate-transactions EXCLUDE_FROM_ALL transactions/host.cc transactions/main.cc)
target_include_directories(quorate-transactions PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(quorate-transactions PRIVATE
  quorate_options quorate::txn quorate::raft quorate::env CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json quorate_rocksdb quorate_allocator)

# The plans of placement without servers.
add_executable(quorate-planner-bench EXCLUDE_FROM_ALL scale/planner_bench.cc)
target_link_libraries(quorate-planner-bench PRIVATE
  quorate_options quorate::cluster CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json quorate_allocator)

# The archive's manifest without servers.
add_executable(quorate-manifest-bench EXCLUDE_FROM_ALL scale/manifest_bench.cc)
target_link_libraries(quorate-manifest-bench PRIVATE
  quorate_options quorate::archive CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json quorate_allocator)
