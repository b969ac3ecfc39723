#include "peer/tcp_links.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <condition_variable>
#include <fstream>
#include <future>
#include <mutex>
#include <thread>

#include "env/posix/file_descriptor.h"
#include "env/posix/file_system.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/loggers.h"
#include "env/testing/temporary_folder.h"
#include "env/wait.h"
#include "peer/make_certificates.h"
#include "peer/refusal.h"

namespace quorate::peer {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

const std::string kCluster(16, 'c');
constexpr NodeId kA{1};
constexpr NodeId kB{2};
constexpr NodeId kC{3};
constexpr seconds kTimeout{60};  // For what happens at once unless the machine is very busy.

// A busy machine does not look like a lost node.
TcpOptions Plain() {
  TcpOptions options;
  options.listen = "127.0.0.1:0";
  options.connect_max = kTimeout;
  options.connect_step_max = kTimeout;
  options.silence_max = kTimeout;
  options.silence_others_max = kTimeout;
  return options;
}

// Notices soon that a node is lost, and perhaps too often.
TcpOptions Impatient() {
  TcpOptions options = Plain();
  options.connect_max = milliseconds(500);
  options.connect_step_max = milliseconds(500);
  options.silence_max = milliseconds(500);
  return options;
}

// A node, and what happened to it. It answers every call but "hang".
class Host {
 public:
  explicit Host(NodeId id, const std::string& cluster = kCluster, TcpOptions options = Plain()) {
    identity_ = {.cluster = cluster,
                 .node = id,
                 .incarnation = id.value,
                 .peer_address = "",
                 .http_address = "http" + std::to_string(id.value)};
    auto started = TcpLinks::Start(
        std::move(options), {files_, logger_, metrics_}, identity_,
        {.on_message = [this](NodeId from,
                              const std::string& message) { OnMessage(from, message); },
         .on_call = [this](const Identity& from, std::string_view method,
                           const std::string& request,
                           auto answer) { OnCall(from, method, request, std::move(answer)); },
         .on_change =
             [this](NodeId node, bool alive, bool refused) {
               Note((alive     ? "alive "
                     : refused ? "refused "
                               : "silent ") +
                    std::to_string(node.value));
             }});
    QUORATE_CHECK(started.has_value());
    links_ = *std::move(started);
    identity_.peer_address = address();
    links_->SetIdentity(identity_);
  }

  Links& links() { return *links_; }
  std::uint16_t port() const { return links_->port(); }
  std::string address() const { return "127.0.0.1:" + std::to_string(port()); }
  const Identity& identity() const { return identity_; }
  env::RecordingLogger& logger() { return logger_; }
  double Metric(const std::string& name, const env::Labels& labels) {
    return metrics_.Value(name, labels).value_or(0);
  }

  // Waits for an event and forgets it and all before it.
  void Await(const std::string& event) {
    std::unique_lock lock(mutex_);
    const bool came = changed_.wait_for(lock, kTimeout, [&] {
      const auto found = std::find(events_.begin(), events_.end(), event);
      if (found == events_.end()) {
        return false;
      }
      events_.erase(events_.begin(), found + 1);
      return true;
    });
    EXPECT_TRUE(came) << event << " did not happen, but: " << testing::PrintToString(events_);
  }
  std::vector<std::string> events() {
    const std::lock_guard lock(mutex_);
    return events_;
  }

  // Returns the answer, or the code of the error.
  std::string Call(NodeId to, Channel channel, const std::string& method,
                   const std::string& request = "", milliseconds timeout = kTimeout) {
    return StartCall(to, channel, method, request, timeout).get();
  }
  std::future<std::string> StartCall(NodeId to, Channel channel, const std::string& method,
                                     const std::string& request = "",
                                     milliseconds timeout = kTimeout) {
    std::promise<std::string> promise;
    auto future = promise.get_future();
    links_->Call(to, channel, method, request, timeout,
                 [promise = std::move(promise)](Result<std::string> result) mutable {
                   promise.set_value(result ? *std::move(result)
                                            : std::string(CodeName(result.error().code())));
                 });
    return future;
  }
  Result<Links::Answer> CallAddress(const std::string& address, const std::string& method) {
    std::promise<Result<Links::Answer>> promise;
    auto future = promise.get_future();
    links_->CallAddress(address, method, "x", kTimeout,
                        [promise = std::move(promise)](Result<Links::Answer> result) mutable {
                          promise.set_value(std::move(result));
                        });
    return future.get();
  }

  // Answers the last call of "hang".
  void AnswerHanging(const std::string& answer) {
    std::unique_lock lock(mutex_);
    ASSERT_TRUE(changed_.wait_for(lock, kTimeout, [this] { return !unanswered_.empty(); }));
    std::move(unanswered_.back())(answer);
    unanswered_.pop_back();
  }

  // Handlers of messages wait from now until Go().
  void Hold() { held_.lock(); }
  void Go() { held_.unlock(); }

 private:
  void Note(const std::string& event) {
    const std::lock_guard lock(mutex_);
    events_.push_back(event);
    changed_.notify_all();
  }
  void OnMessage(NodeId from, const std::string& message) {
    Note("message of " + std::to_string(message.size()) + " from " + std::to_string(from.value));
    const std::lock_guard lock(held_);
  }
  void OnCall(const Identity& from, std::string_view method, const std::string& request,
              Callback<Result<std::string>> answer) {
    Note(std::string(method) + " from " + std::to_string(from.node.value));
    if (method == "hang") {
      const std::lock_guard lock(mutex_);
      unanswered_.push_back(std::move(answer));
      changed_.notify_all();
    } else if (method == "fail") {
      std::move(answer)(Error(Code::kNotLeader, "ask another"));
    } else {
      std::move(answer)(request);
    }
  }

  env::PosixFileSystem files_;
  env::RecordingLogger logger_;
  env::FakeMetrics metrics_;
  Identity identity_;
  std::mutex held_;
  std::mutex mutex_;  // Guards what follows.
  std::condition_variable changed_;
  std::vector<std::string> events_;
  std::vector<Callback<Result<std::string>>> unanswered_;
  std::unique_ptr<TcpLinks> links_;  // Last: nothing else may go before its threads.
};

void Connect(Host& a, Host& b) {
  a.links().SetAddress(b.identity().node, b.address());
  b.links().SetAddress(a.identity().node, a.address());
  a.Await("alive " + std::to_string(b.identity().node.value));
  b.Await("alive " + std::to_string(a.identity().node.value));
}

sockaddr_in Loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  return address;
}

// A port on loopback that accepts nothing until Listen(), and then connections that nobody reads.
class DeadPort {
 public:
  DeadPort() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = Loopback(0);
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    QUORATE_CHECK(::bind(socket_.fd(), generic, size) == 0);
    QUORATE_CHECK(::getsockname(socket_.fd(), generic, &size) == 0);
    port_ = ntohs(address.sin_port);
  }
  void Listen() { QUORATE_CHECK(::listen(socket_.fd(), 64) == 0); }
  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

 private:
  env::FileDescriptor socket_;
  std::uint16_t port_ = 0;
};

TEST(TcpLinksTest, ADeferredPortOpensWithTheFirstOtherNode) {
  TcpOptions options = Plain();
  options.listens_only_with_others = true;
  Host a(kA, kCluster, options);
  Host b(kB);
  a.links().SetAddress(kA, b.address());
  a.links().SetAddress(kC, "");
  EXPECT_EQ(a.port(), 0) << "neither this node nor a removed one counts";
  a.links().SetAddress(kB, b.address());
  ASSERT_NE(a.port(), 0);
  b.links().SetAddress(kA, a.address());
  b.Await("alive 1");
}

TEST(TcpLinksTest, CarriesMessagesAndCallsOnEveryChannel) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  for (const Channel channel :
       {Channel::kControl, Channel::kLog, Channel::kCalls, Channel::kBulk}) {
    a.links().Send(kB, channel, std::string(5, 'm'));
    b.Await("message of 5 from 1");
    EXPECT_EQ(a.Call(kB, channel, "greet", "hello"), "hello");
    EXPECT_EQ(b.Call(kA, channel, "fail"), "not_leader");
  }
  EXPECT_TRUE(a.links().IsAlive(kB));
  ASSERT_EQ(a.links().Peers().size(), 1U);
  EXPECT_EQ(a.links().Peers()[0].address, b.address());
}

TEST(TcpLinksTest, ARiseOfTheVersionEndsNoCall) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  std::future<std::string> answer = a.StartCall(kB, Channel::kCalls, "hang");
  b.Await("hang from 1");

  Identity risen = b.identity();
  risen.versions.min = risen.versions.max;
  b.links().SetIdentity(risen);
  b.AnswerHanging("late");

  EXPECT_EQ(answer.get(), "late");
}

TEST(TcpLinksTest, AnAddressForClientsEndsNoCall) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  std::future<std::string> answer = a.StartCall(kB, Channel::kCalls, "hang");
  b.Await("hang from 1");

  Identity serving = a.identity();
  serving.http_address = "127.0.0.1:7080";
  a.links().SetIdentity(serving);
  b.AnswerHanging("late");

  EXPECT_EQ(answer.get(), "late");
}

TEST(TcpLinksTest, MessagesOfAChannelKeepTheirOrder) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  constexpr std::size_t kMessages = 500;
  for (std::size_t i = 1; i <= kMessages; ++i) {
    a.links().Send(kB, Channel::kLog, std::string(i * 100, 'm'));
  }
  for (std::size_t i = 1; i <= kMessages; ++i) {
    b.Await("message of " + std::to_string(i * 100) + " from 1");
  }
}

TEST(TcpLinksTest, CallsWaitForTheFirstConnection) {
  Host a(kA);
  Host b(kB);
  a.links().SetAddress(kB, b.address());
  EXPECT_EQ(a.Call(kB, Channel::kCalls, "greet", "early"), "early");
}

TEST(TcpLinksTest, TheLargestEntryArrivesWhileOtherChannelsWork) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  constexpr std::size_t kBytes = 64 << 20;
  a.links().Send(kB, Channel::kLog, std::string(kBytes, 'm'));
  EXPECT_EQ(a.Call(kB, Channel::kControl, "greet", "hello"), "hello");
  b.Await("message of " + std::to_string(kBytes) + " from 1");
}

TEST(TcpLinksTest, TheHandlerOfALargeMessageDelaysOnlyItsChannel) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  b.Hold();
  a.links().Send(kB, Channel::kLog, std::string(5'000'000, 'm'));
  a.links().Send(kB, Channel::kLog, "m");
  b.Await("message of 5000000 from 1");
  EXPECT_EQ(a.Call(kB, Channel::kControl, "greet", "hello"), "hello");
  EXPECT_THAT(b.events(), testing::Not(testing::Contains("message of 1 from 1")));
  b.Go();
  b.Await("message of 1 from 1");
}

TEST(TcpLinksTest, RefusesWhatIsTooLarge) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  const std::string large(BytesMax(Channel::kControl) + 1, 'm');
  EXPECT_EQ(a.Call(kB, Channel::kControl, "greet", large), "invalid_argument");
  a.links().Send(kB, Channel::kControl, large);
  EXPECT_EQ(a.Metric("quorate_peer_messages_dropped_total", {{"channel", "control"}}), 1);
}

TEST(TcpLinksTest, DropsMessagesWhenTheOtherNodeDoesNotRead) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  b.Hold();
  const std::string message(1 << 20, 'm');
  constexpr int kMessages = 64;  // More than the queue, and what the kernels take.
  for (int i = 0; i < kMessages; ++i) {
    a.links().Send(kB, Channel::kLog, message);
  }
  EXPECT_GT(a.Metric("quorate_peer_messages_dropped_total", {{"channel", "log"}}), 0);
  b.Go();
}

TEST(TcpLinksTest, ALostConnectionLeavesTheOutcomeOfACallUnknown) {
  Host a(kA);
  auto b = std::make_unique<Host>(kB);
  Connect(a, *b);
  auto call = a.StartCall(kB, Channel::kCalls, "hang");
  b->Await("hang from 1");
  b = nullptr;
  EXPECT_EQ(call.get(), "outcome_unknown");
  a.Await("refused 2");
  EXPECT_EQ(a.Call(kB, Channel::kCalls, "greet"), "unavailable");
}

TEST(TcpLinksTest, ACallEndsWithItsPatience) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  EXPECT_EQ(a.Call(kB, Channel::kCalls, "hang", "", milliseconds(20)), "outcome_unknown");
}

TEST(TcpLinksTest, StopEndsCalls) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  auto call = a.StartCall(kB, Channel::kCalls, "hang");
  b.Await("hang from 1");
  a.links().Stop();
  EXPECT_EQ(call.get(), "outcome_unknown");
}

TEST(TcpLinksTest, AClosedPortIsReportedAsRefused) {
  Host a(kA);
  const DeadPort port;
  a.links().SetAddress(kB, port.address());
  EXPECT_EQ(a.Call(kB, Channel::kCalls, "greet"), "unavailable");
  a.Await("refused 2");
  EXPECT_EQ(a.CallAddress(port.address(), "greet").error().code(), Code::kUnavailable);
}

TEST(TcpLinksTest, ANodeThatDoesNotAnswerIsReportedAsSilent) {
  Host a(kA, kCluster, Impatient());
  DeadPort port;
  port.Listen();
  a.links().SetAddress(kB, port.address());
  a.Await("silent 2");
  EXPECT_FALSE(a.links().IsAlive(kB));
  EXPECT_EQ(a.Call(kB, Channel::kCalls, "greet"), "unavailable");
}

TEST(TcpLinksTest, LaterAttemptsToConnectHaveMoreTime) {
  TcpOptions hasty = Plain();
  hasty.connect_max = milliseconds(0);
  Host a(kA, kCluster, hasty);
  Host b(kB, kCluster, hasty);
  a.links().SetAddress(kB, b.address());
  a.Await("alive 2");
}

TEST(TcpLinksTest, ANodeThatStandsStillIsSilentAndComesBack) {
  Host a(kA, kCluster, Impatient());
  Host b(kB, kCluster, Impatient());
  Connect(a, b);
  b.Hold();  // Both of its threads.
  a.links().Send(kB, Channel::kLog, "m");
  a.links().Send(kB, Channel::kCalls, "m");
  a.Await("silent 2");
  b.Go();
  a.Await("alive 2");
  while (a.Call(kB, Channel::kCalls, "greet", "again") != "again") {
  }
}

TEST(TcpLinksTest, AForeignClusterIsRefusedAndBothSay) {
  Host a(kA);
  Host foreign(kB, std::string(16, 'd'));
  const auto answer = foreign.CallAddress(a.address(), "join");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code(), Code::kInvalidArgument);
  foreign.links().SetAddress(kA, a.address());
  foreign.Await("silent 1");
  const std::string text = "cluster 63636363 got a connection from a node of cluster 64646464";
  EXPECT_GE(a.logger().Count(text), 1);
  EXPECT_GE(foreign.logger().Count(text), 1);
  EXPECT_THAT(a.events(), testing::IsEmpty());
}

TEST(TcpLinksTest, AnotherProgramIsCutOff) {
  Host a(kA);
  const env::FileDescriptor client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address = Loopback(a.port());
  ASSERT_EQ(::connect(client.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  const std::string_view request = "GET / HTTP/1.1\r\n\r\n";
  ASSERT_EQ(::send(client.fd(), request.data(), request.size(), 0),
            static_cast<ssize_t>(request.size()));
  char byte = 0;
  EXPECT_LE(::recv(client.fd(), &byte, 1, 0), 0);
  EXPECT_EQ(a.logger().Count("does not speak the protocol of nodes"), 1);
}

TEST(TcpLinksTest, ANewNodeMayOnlyJoin) {
  Host a(kA);
  Host joining(NodeId{}, "");
  const auto joined = joining.CallAddress(a.address(), "join");
  ASSERT_TRUE(joined);
  EXPECT_EQ(joined->bytes, "x");
  EXPECT_EQ(joined->from.cluster, kCluster);
  EXPECT_EQ(joined->from.peer_address, a.address());
  a.Await("join from 0");
  EXPECT_FALSE(joining.CallAddress(a.address(), "greet"));
  EXPECT_FALSE(joining.CallAddress(a.address(), "fail"));
  EXPECT_THAT(a.events(), testing::IsEmpty());
}

TEST(TcpLinksTest, AJoiningNodeCausesNoWarning) {
  TcpOptions options = Plain();
  options.first_contact_max = kTimeout;
  Host a(kA, kCluster, options);
  Host joining(NodeId{}, "");
  a.links().SetAddress(kB, joining.address());
  a.Await("silent 2");
  EXPECT_EQ(a.logger().Count("info node cannot be reached"), 1);
  EXPECT_EQ(a.logger().Count("warn"), 0);
  EXPECT_EQ(joining.logger().Count("warn"), 0);
}

TEST(TcpLinksTest, ANodeThatIsNeverReachedCausesAWarning) {
  TcpOptions options = Plain();
  options.first_contact_max = milliseconds(50);
  Host a(kA, kCluster, options);
  Host joining(NodeId{}, "");
  a.links().SetAddress(kB, joining.address());
  while (a.logger().Count("node cannot be reached") < 2) {
    std::this_thread::sleep_for(milliseconds(1));
  }
  EXPECT_EQ(a.logger().Count("warn"), 1);
}

TEST(TcpLinksTest, ARemovedNodeIsRefused) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  a.links().SetAddress(kB, "");
  b.Await("silent 1");
  EXPECT_GE(b.logger().Count("node 2 was removed from the cluster"), 1);
  EXPECT_EQ(a.Call(kB, Channel::kCalls, "greet"), "unavailable");
  EXPECT_THAT(a.links().Peers(), testing::IsEmpty());
}

TEST(TcpLinksTest, OfTwoNodesWithOneIdTheOneThatAnswersStays) {
  Host a(kA);
  Host b(kB);
  Connect(a, b);
  Host copy(kB);
  const auto is_refused = [&] {
    return copy.logger().Count("the one at " + b.address() + " still answers") > 0;
  };
  copy.links().SetAddress(kA, a.address());
  copy.Await("silent 1");
  EXPECT_TRUE(is_refused());
  EXPECT_EQ(b.Call(kA, Channel::kControl, "greet", "still"), "still");
}

TEST(TcpLinksTest, ANodeThatCallsItselfCausesNoWarning) {
  TcpOptions options = Plain();
  options.first_contact_max = milliseconds(0);
  Host a(kA, kCluster, options);
  a.links().SetAddress(kB, "localhost:" + std::to_string(a.port()));
  a.Await("silent 2");
  const auto answer = a.CallAddress(a.address(), "greet");
  ASSERT_FALSE(answer);
  EXPECT_TRUE(SaysAskedItself(answer.error().message()));
  EXPECT_EQ(a.logger().Count("warn"), 0);
  EXPECT_EQ(a.Metric("quorate_peer_connections_refused_total", {}), 0);
}

TEST(TcpLinksTest, AnotherNodeAtAnAddressIsNotMistaken) {
  Host a(kA);
  Host c(kC);
  a.links().SetAddress(kB, c.address());
  a.Await("silent 2");
  EXPECT_GE(a.logger().Count("this is node 3, not node 2"), 1);
}

TEST(TcpLinksTest, ANewAddressMakesNewConnections) {
  Host a(kA);
  auto b = std::make_unique<Host>(kB);
  Connect(a, *b);
  b = std::make_unique<Host>(kB);
  a.links().SetAddress(kB, b->address());
  a.Await("alive 2");
  EXPECT_EQ(a.Call(kB, Channel::kCalls, "greet", "moved"), "moved");
}

class TcpLinksTlsTest : public testing::Test {
 protected:
  static constexpr hours kYear{24 * 365};

  void Write(const std::string& name, const std::string& contents) {
    QUORATE_CHECK(files_.WriteFile(folder_.path() + "/" + name, contents).has_value());
  }
  KeyPair Certify(const KeyPair& authority, hours lifetime = kYear) {
    return MakeNodeCertificate(authority, "127.0.0.1", lifetime).value();
  }
  TcpOptions With(const std::string& name, const KeyPair& authority, const KeyPair& node) {
    Write(name + ".ca", authority.certificate);
    Write(name + ".crt", node.certificate);
    Write(name + ".key", node.key);
    const std::string path = folder_.path() + "/" + name;
    TcpOptions options = Plain();
    options.tls =
        TlsOptions{.files = {.ca = path + ".ca", .cert = path + ".crt", .key = path + ".key"},
                   .check_period = milliseconds(10)};
    return options;
  }

  static void AwaitLog(Host& host, const std::string& text) {
    ASSERT_TRUE(env::RetryUntil({.pause = milliseconds(1), .timeout = kTimeout}, [&] {
      return host.logger().Count(text) > 0;
    })) << text;
  }
  static void ExpectNewConnections(Host& one, Host& other) {
    EXPECT_TRUE(one.CallAddress(other.address(), "greet"));
    EXPECT_TRUE(other.CallAddress(one.address(), "greet"));
  }

  env::TemporaryFolder folder_;
  env::PosixFileSystem files_;
  const KeyPair authority_ = MakeAuthority("cluster", kYear).value();
  const KeyPair other_authority_ = MakeAuthority("cluster", kYear).value();
  Host a_{kA, kCluster, With("a", authority_, Certify(authority_))};
};

TEST_F(TcpLinksTlsTest, ConnectsNodesOfOneAuthority) {
  Host b(kB, kCluster, With("b", authority_, Certify(authority_)));
  Connect(a_, b);
  EXPECT_EQ(a_.Call(kB, Channel::kCalls, "greet", "hello"), "hello");
  const std::string large(4 << 20, 'm');
  EXPECT_EQ(a_.Call(kB, Channel::kBulk, "greet", large), large);
}

TEST_F(TcpLinksTlsTest, RefusesNodesWithoutAValidCertificate) {
  Host plain(kB);
  EXPECT_FALSE(plain.CallAddress(a_.address(), "join"));
  Host unauthenticated(kB, kCluster, With("s", authority_, Certify(other_authority_)));
  EXPECT_FALSE(unauthenticated.CallAddress(a_.address(), "join"));
  Host expired(kB, kCluster, With("e", authority_, Certify(authority_, hours(0))));
  EXPECT_FALSE(expired.CallAddress(a_.address(), "join"));
  // It logs after it has told the other side.
  while (a_.logger().Count("certificate has expired") == 0) {
    std::this_thread::sleep_for(milliseconds(1));
  }
  // And it trusts nobody else itself.
  Host foreign(kB, kCluster, With("f", other_authority_, Certify(other_authority_)));
  EXPECT_FALSE(a_.CallAddress(foreign.address(), "join"));
  EXPECT_FALSE(a_.CallAddress(plain.address(), "join"));
  EXPECT_THAT(a_.events(), testing::IsEmpty());
  EXPECT_THAT(plain.events(), testing::IsEmpty());
}

TEST_F(TcpLinksTlsTest, LogsARepeatedRefusalOnce) {
  Host expired(kB, kCluster, With("e", authority_, Certify(authority_, hours(0))));
  for (int attempt = 0; attempt < 5; ++attempt) {
    EXPECT_FALSE(expired.CallAddress(a_.address(), "join"));
  }
  while (a_.logger().Count("certificate has expired") == 0) {
    std::this_thread::sleep_for(milliseconds(1));
  }
  EXPECT_EQ(a_.logger().Count("certificate has expired"), 1);
}

TEST_F(TcpLinksTlsTest, ReadsRenewedFilesWithoutARestart) {
  Host b(kB, kCluster, With("b", authority_, Certify(other_authority_)));
  b.links().SetAddress(kA, a_.address());
  b.Await("silent 1");
  With("b", authority_, Certify(authority_));
  b.Await("alive 1");
}

TEST_F(TcpLinksTlsTest, ANewAuthorityWaitsForTheOtherNodes) {
  Host b(kB, kCluster, With("b", authority_, Certify(authority_)));
  Connect(a_, b);
  With("b", other_authority_, Certify(other_authority_));
  AwaitLog(b, "a trial connection to node 1 fails");
  ExpectNewConnections(a_, b);
  EXPECT_EQ(b.logger().Count("certificates read again"), 0);

  With("a", other_authority_, Certify(other_authority_));
  AwaitLog(a_, "certificates read again");
  AwaitLog(b, "certificates read again");
  ExpectNewConnections(a_, b);
  Host former(kC, kCluster, With("c", authority_, Certify(authority_)));
  EXPECT_FALSE(a_.CallAddress(former.address(), "greet"));
}

TEST_F(TcpLinksTlsTest, StopsDuringATrial) {
  TcpOptions options = With("b", authority_, Certify(authority_));
  options.connect_step_max = hours(1);
  Host b(kB, kCluster, options);
  Connect(a_, b);
  a_.Hold();
  b.links().Send(kA, Channel::kLog, "m");
  a_.Await("message of 1 from 2");
  With("b", authority_, Certify(authority_));
  std::this_thread::sleep_for(milliseconds(100));  // The trial begins, and gets no answer.
  b.links().Stop();
  a_.Go();
  EXPECT_EQ(b.logger().Count("certificates read again"), 0);
}

TEST_F(TcpLinksTlsTest, StartsWithAnExpiredCertificateAndWarns) {
  Host expired(kB, kCluster, With("e", authority_, Certify(authority_, hours(0))));
  EXPECT_EQ(expired.logger().Count("other nodes may refuse the certificate"), 1);
}

TEST_F(TcpLinksTlsTest, NamesAFileThatIsNoGood) {
  TcpOptions options = With("b", authority_, Certify(authority_));
  Write("b.key", "nonsense");
  env::NullLogger logger;
  env::FakeMetrics metrics;
  const auto started = TcpLinks::Start(options, {files_, logger, metrics}, {}, {});
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code(), Code::kInvalidArgument);
  EXPECT_THAT(started.error().message(), HasSubstr("b.key"));
}

}  // namespace
}  // namespace quorate::peer
