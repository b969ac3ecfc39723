find_package(CURL REQUIRED)
find_package(fmt REQUIRED)

quorate_module(http_client COLD
  HEADERS async_client.h authorities.h certificate_faults.h cut_answer.h http_client.h internal/address_text.h internal/transfer.h local_addresses.h testing/loopback_server.h url.h
  SOURCES async_client.cc authorities.cc certificate_faults.cc http_client.cc local_addresses.cc url.cc
  TESTS async_client_test.cc certificate_faults_test.cc http_client_test.cc local_addresses_test.cc url_test.cc
  DEPS base
  PRIVATE_EXTERNAL CURL::libcurl fmt::fmt)
