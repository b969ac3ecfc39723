find_package(absl REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

quorate_module(hooks COLD
  HEADERS allowed_hosts.h authorization.h background_work.h default_branch.h delivery.h event_sender.h hook_files.h
          new_commits.h push_event.h redirect.h refusal.h scripts.h start.h target.h target_index.h webhook_proxy.h webhook_state.h webhooks.h
  SOURCES allowed_hosts.cc authorization.cc background_work.cc default_branch.cc delivery.cc event_sender.cc hook_files.cc
          new_commits.cc push_event.cc redirect.cc scripts.cc start.cc target.cc target_index.cc webhook_proxy.cc webhook_state.cc webhooks.cc
  TESTS allowed_hosts_test.cc delivery_test.cc event_sender_test.cc push_event_test.cc scripts_test.cc target_index_test.cc webhooks_test.cc
  TEST_DEPS env_testing git_testing
  DEPS base env http_client git objects txn access cluster changefeed
  PRIVATE_EXTERNAL absl::strings OpenSSL::Crypto fmt::fmt nlohmann_json::nlohmann_json quorate::proto)
