#include "ssh/key_lookup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <string>
#include <utility>

#include "base/digest.h"
#include "env/posix/file_descriptor.h"
#include "env/testing/scripted_http_server.h"
#include "env/testing/temporary_folder.h"

namespace quorate::ssh {
namespace {

std::string KeyLineAfter(env::HttpReply reply) {
  const env::ScriptedHttpServer server({std::move(reply)});
  return AuthorizedKeyLine({.socket = server.socket(), .type = "ssh-ed25519", .blob = "AAAA"});
}

std::string KeyLineWithoutAnswer(const std::string& socket) {
  return AuthorizedKeyLine({.socket = socket,
                            .type = "ssh-ed25519",
                            .blob = "AAAA",
                            .timeout = std::chrono::milliseconds(1)});
}

// What the forced command of the line prints.
std::string MessageOfKeyLine(const std::string& line) {
  EXPECT_THAT(line, testing::MatchesRegex("restrict,command=\"/usr/bin/quorate-ssh unavailable "
                                          "[0-9a-f]+\" ssh-ed25519 AAAA\n"));
  const std::size_t end = line.rfind('"');
  const std::size_t begin = line.rfind(' ', end) + 1;
  return UnavailableMessage(line.substr(begin, end - begin));
}

TEST(KeyLookupTest, AKnownKeyGetsASessionAndAnUnknownOneNothing) {
  EXPECT_EQ(KeyLineAfter({"{}"}), "restrict,command=\"/usr/bin/quorate-ssh session " +
                                      Sha256("AAAA").ToHex() + "\" ssh-ed25519 AAAA\n");
  EXPECT_EQ(KeyLineAfter({"", 401}), "");
  EXPECT_EQ(KeyLineAfter({"", 403}), KeyLineAfter({"{}"})) << "the user is suspended";
}

TEST(KeyLookupTest, TheClientReadsWhyTheServerGaveNoVerdict) {
  EXPECT_THAT(MessageOfKeyLine(KeyLineAfter({R"({"error":{"message":"no majority"}})", 503})),
              testing::HasSubstr("unavailable, and cannot verify your key: no majority\n"));
  EXPECT_THAT(MessageOfKeyLine(KeyLineAfter({"", 429})), testing::HasSubstr("status 429"));
}

TEST(KeyLookupTest, TheReasonIsBoundedAndCannotChangeTheLine) {
  const std::string line = KeyLineAfter({"\"; sh\n\x1b" + std::string(9000, 'x'), 500});
  EXPECT_LT(line.size(), 1000U);
  EXPECT_THAT(MessageOfKeyLine(line), testing::Not(testing::HasSubstr("\x1b")));
}

TEST(KeyLookupTest, AServerThatIsDownOrHangsIsUnavailable) {
  const env::TemporaryFolder folder;
  const std::string path = folder.path() + "/ssh.sock";
  EXPECT_THAT(MessageOfKeyLine(KeyLineWithoutAnswer(path)), testing::HasSubstr(path));

  const env::FileDescriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  ASSERT_EQ(::bind(listener.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  ASSERT_EQ(::listen(listener.fd(), 1), 0);
  for (int client = 0; client < 4; ++client) {  // The later ones find the queue full.
    EXPECT_THAT(MessageOfKeyLine(KeyLineWithoutAnswer(path)),
                testing::HasSubstr("does not answer"));
  }
}

}  // namespace
}  // namespace quorate::ssh
