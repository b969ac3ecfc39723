#include "ssh/session.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "env/testing/scripted_http_server.h"
#include "git/object/object_id.h"
#include "git/protocol/pkt_line.h"
#include "git/testing/pack_builder.h"
#include "ssh/server_connection.h"

namespace quorate::ssh {
namespace {

using testing::HasSubstr;

// The lines as packets, and a flush.
std::string Section(const std::vector<std::string>& lines) {
  std::string packets;
  for (const std::string& line : lines) {
    git::AppendPacket(packets, line);
  }
  git::AppendFlush(packets);
  return packets;
}

class SessionTest : public testing::Test {
 protected:
  // Runs a session whose client sends `input`. Sets printed_ and requests_.
  Status Play(const std::string& command, std::string_view input,
              std::vector<env::HttpReply> replies) {
    env::ScriptedHttpServer server(std::move(replies));
    options_.socket = server.socket();
    options_.command = command;
    options_.input = ::memfd_create("input", MFD_CLOEXEC);
    options_.output = ::memfd_create("output", MFD_CLOEXEC);
    QUORATE_CHECK(::pwrite(options_.input, input.data(), input.size(), 0) == std::ssize(input));
    Status done = RunSession(options_);
    requests_ = server.Finish();
    printed_.resize(static_cast<std::size_t>(::lseek(options_.output, 0, SEEK_END)));
    QUORATE_CHECK(::pread(options_.output, printed_.data(), printed_.size(), 0) ==
                  std::ssize(printed_));
    ::close(options_.input);
    ::close(options_.output);
    return done;
  }

  // The head of a push that creates a reference.
  static std::string Creation(const std::string& name,
                              git::ObjectFormat format = git::ObjectFormat::kSha1) {
    const std::size_t size = git::HexSize(format);
    return Section({fmt::format("{} {} {}{}report-status object-format={}", std::string(size, '0'),
                                std::string(size, 'a'), name, '\0', git::FormatName(format))});
  }

  const std::string id_ = std::string(40, 'a');
  const std::string references_ =
      Section({id_ + " refs/heads/main" + '\0' + "object-format=sha1\n"});
  SessionOptions options_;
  std::string printed_;
  std::vector<std::string> requests_;
};

TEST_F(SessionTest, EveryPartOfAFetchRequestCountsForTheLimit) {
  options_.request_bytes_max = 1000;
  const auto endless = [](const std::string& line) {
    const std::string packets = Section(std::vector(100, line));
    return packets.substr(0, packets.size() - 4);  // The flush never comes.
  };
  const std::string want = "want " + id_;
  for (const auto& [references, input] :
       {std::pair(references_, endless(want)),
        std::pair(references_, Section({want}) + endless("have " + id_)),
        std::pair(Section({"version 2"}), endless(want))}) {
    const Status done = Play("git-upload-pack a", input, {{references}});
    ASSERT_FALSE(done);
    EXPECT_THAT(done.error().message(), HasSubstr("more than 1000 bytes"));
  }
}

TEST_F(SessionTest, ATokenForCenturiesExpiresInTheFuture) {
  ASSERT_TRUE(Play("token create --expires 100000d", "",
                   {{R"({"user":"ann"})"}, {R"({"tokens":[]})"}, {R"({"token":"t"})"}}));
  EXPECT_THAT(requests_.back(), testing::ContainsRegex(R"("expires_unix":1[0-9]{10},)"));
}

TEST_F(SessionTest, TheClientChoosesTheObjectFormat) {
  for (const git::ObjectFormat format : {git::ObjectFormat::kSha1, git::ObjectFormat::kSha256}) {
    const std::string references = Section({fmt::format(
        "{:040} capabilities^{{}}{}object-format=sha1 object-format=sha256\n", 0, '\0')});
    const std::string pack = git::PackBuilder(format).Finish();
    ASSERT_TRUE(Play("git-receive-pack a", Creation("refs/heads/new", format) + pack,
                     {{references}, {"report"}}));
    EXPECT_EQ(printed_, references + "report");
    EXPECT_THAT(requests_.back(), HasSubstr(pack));
  }
}

TEST_F(SessionTest, PassesOnAReportThatComesBeforeTheEndOfThePack) {
  std::string noise(4 << 20, '\0');  // More than a socket holds, also after compression.
  std::ranges::generate(
      noise, [next = std::minstd_rand(1)]() mutable { return static_cast<char>(next() >> 8); });
  git::PackBuilder pack;
  pack.Blob(noise);
  ASSERT_TRUE(Play("git-receive-pack a", Creation("refs/heads/new") + pack.Finish(),
                   {{references_}, {.body = "too large", .read_max = 1000}}));
  EXPECT_EQ(printed_, references_ + "too large");
}

TEST_F(SessionTest, AsksTheServerForTheReportOfARefusedCommand) {
  const std::string commands = Creation("refs/heads/" + std::string(5000, 'x'));
  ASSERT_TRUE(Play("git-receive-pack a", commands + git::PackBuilder().Finish(),
                   {{references_}, {"too long"}}));
  EXPECT_EQ(printed_, references_ + "too long");
  EXPECT_THAT(requests_.back(), HasSubstr(commands));
}

TEST(ServerConnectionTest, ReadsALongAnswerInLargePieces) {
  const env::ScriptedHttpServer server({{std::string(1 << 20, 'x')}});
  ServerConnection connection =
      ServerConnection::Open(server.socket(), std::chrono::seconds(1)).value();
  ASSERT_TRUE(connection.Begin("GET", "/", {}, /*body=*/false));
  ASSERT_EQ(connection.ReadHead().value(), 200);
  std::size_t largest = 0;
  for (std::size_t size = 1; size > 0;) {
    size = connection.Read().value().size();
    largest = std::max(largest, size);
  }
  EXPECT_GE(largest, 16 << 10);
}

}  // namespace
}  // namespace quorate::ssh
