#include "net/port_prober.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>

#include "base/host_port.h"
#include "env/wait.h"
#include "net/asio.h"

namespace quorate::net {
namespace {

class PortProberTest : public ::testing::Test {
 protected:
  PortProberTest() { port_.bind({asio::ip::address_v4::loopback(), 0}); }

  void Begin(std::chrono::milliseconds timeout) {
    prober_.Probe(JoinHostPort("127.0.0.1", port_.local_endpoint().port()), timeout,
                  answered_.NewCallback());
  }

  asio::io_context context_;
  asio::ip::tcp::acceptor port_{context_, asio::ip::tcp::v4()};
  env::Future<bool> answered_;
  PortProber prober_;
};

TEST_F(PortProberTest, AServerThatEndsTheConnectionAnswers) {
  port_.listen();
  Begin(std::chrono::hours(1));
  port_.accept().wait(asio::socket_base::wait_read);
  EXPECT_TRUE(answered_.get());
}

TEST_F(PortProberTest, AConnectionThatOnlyTheKernelAcceptsIsNoAnswer) {
  port_.listen();
  Begin(std::chrono::milliseconds(50));
  EXPECT_FALSE(answered_.get());
}

TEST_F(PortProberTest, ARefusalIsNoAnswer) {
  Begin(std::chrono::hours(1));
  EXPECT_FALSE(answered_.get());
}

}  // namespace
}  // namespace quorate::net
