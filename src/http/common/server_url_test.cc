#include "http/common/server_url.h"

#include <gtest/gtest.h>

namespace quorate::http {
namespace {

TEST(ServerUrlTest, TheUrlForSshFollowsTheMostSpecificSetting) {
  HttpOptions options;
  EXPECT_EQ(SshBase(options, "node:7080"), std::nullopt);
  options.ssh_socket = "ssh.sock";
  EXPECT_EQ(SshBase(options, "node:7080"), "ssh://git@node/");
  EXPECT_EQ(SshBase(options, "[::1]:7080"), "ssh://git@[::1]/");
  EXPECT_EQ(SshBase(options, ""), std::nullopt);
  options.ssh_account = "code";
  options.url = "https://example.org:8443/git";
  EXPECT_EQ(SshBase(options, "node:7080"), "ssh://code@example.org/");
  for (const char* const url : {"ssh://me@other:2222", "ssh://me@other:2222/"}) {
    options.ssh_url = url;
    EXPECT_EQ(SshBase(options, "node:7080"), "ssh://me@other:2222/");
  }
}

}  // namespace
}  // namespace quorate::http
