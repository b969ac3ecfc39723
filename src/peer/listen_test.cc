#include "peer/listen.h"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <thread>

namespace quorate::peer {
namespace {

void ExpectWildcardAcceptsIpv4() {
  namespace ip = boost::asio::ip;
  boost::asio::io_context context;
  ip::tcp::acceptor acceptor(context);
  ASSERT_FALSE(ListenOn(acceptor, {ip::address_v6::any(), 0}));
  boost::system::error_code failed;
  ip::tcp::socket(context).connect({ip::address_v4::loopback(), acceptor.local_endpoint().port()},
                                   failed);
  EXPECT_FALSE(failed) << failed.message();
}

// From now on, the kernel answers this thread as one without IPv6 does.
bool TakeIpv6FromThread() {
  std::array<sock_filter, 6> filter = {{
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 3, SYS_socket},
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, args)},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, AF_INET6},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EAFNOSUPPORT},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
  }};
  const sock_fprog program{.len = filter.size(), .filter = filter.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

TEST(ListenTest, TheIpv6WildcardAcceptsIpv4) {
  ExpectWildcardAcceptsIpv4();
}

TEST(ListenTest, TheIpv6WildcardWorksOnAKernelWithoutIpv6) {
  std::thread([] {
    if (!TakeIpv6FromThread()) {
      GTEST_SKIP() << "no seccomp filters";
    }
    ExpectWildcardAcceptsIpv4();
  }).join();
}

}  // namespace
}  // namespace quorate::peer
