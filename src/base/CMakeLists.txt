find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(OpenSSL REQUIRED)
find_library(ISAL_LIBRARY isal REQUIRED)

# quorate-ssh must not load Abseil's libraries for time, or ISA-L.
set_source_files_properties(crc32c.cc PROPERTIES UNITY_GROUP crc)
set_source_files_properties(time_span_moment.cc PROPERTIES UNITY_GROUP time)

quorate_module(base
  HEADERS api_path.h block_checksums.h byte_size.h bytes.h callback.h catch_exceptions.h check.h codes.h crc32c.h digest.h digest_fields.h edit_distance.h fault_point.h field_error.h fields.h hmac.h host_port.h ids.h mutex.h nearest_name.h network_range.h injected_bug.h percent.h result.h secret_text.h shell_word.h stale_answer.h text.h thread_annotations.h time_span.h to_utf8.h utf8.h
    testing/pieces.h testing/pinned_bytes.h testing/prng.h testing/seeds.h
  SOURCES api_path.cc block_checksums.cc byte_size.cc bytes.cc check.cc crc32c.cc digest.cc edit_distance.cc fault_point.cc field_error.cc hmac.cc host_port.cc nearest_name.cc network_range.cc percent.cc result.cc secret_text.cc shell_word.cc time_span.cc time_span_moment.cc to_utf8.cc utf8.cc
  TESTS api_path_test.cc byte_size_test.cc bytes_test.cc crc32c_test.cc digest_test.cc fault_point_test.cc fields_test.cc hmac_test.cc host_port_test.cc network_range_test.cc percent_test.cc result_test.cc secret_text_test.cc time_span_test.cc to_utf8_test.cc utf8_test.cc
  EXTERNAL absl::any_invocable absl::hash fmt::fmt
  PRIVATE_EXTERNAL absl::strings absl::time ${ISAL_LIBRARY} OpenSSL::Crypto)
