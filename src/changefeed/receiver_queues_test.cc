#include "changefeed/receiver_queues.h"

#include <gtest/gtest.h>

#include <utility>

namespace quorate::changefeed {
namespace {

class ReceiverQueuesTest : public ::testing::Test {
 protected:
  // Each letter is a task for the receiver of that name. Returns those that start.
  std::string Add(const std::string& receivers) {
    for (const char receiver : receivers) {
      queues_.Add({receiver}, [this, receiver] { started_ += receiver; });
    }
    while (const ReceiverQueues::Task task = queues_.Next()) {
      task();
    }
    return std::exchange(started_, "");
  }
  std::string Finish(const std::string& receivers, Contact contact) {
    for (const char receiver : receivers) {
      queues_.Finish({receiver}, contact);
    }
    return Add("");
  }

  ReceiverQueues queues_{{.total = 8, .per_receiver = 3}};
  std::string started_;
};

TEST_F(ReceiverQueuesTest, OneReceiverHasALimit) {
  EXPECT_EQ(Add("aaaaaaaaaa"), "aaa");
  EXPECT_EQ(Finish("a", Contact::kSucceeded), "a");
}

TEST_F(ReceiverQueuesTest, BusyReceiversTakeTurnsAndLeaveAReserve) {
  EXPECT_EQ(Add("aaaabbbb"), "abab");
  EXPECT_EQ(Add("ccdefg"), "cdef");
  EXPECT_EQ(Finish("d", Contact::kSucceeded), "g");
}

TEST_F(ReceiverQueuesTest, AReceiverThatFailedRunsOneTaskUntilItSucceeds) {
  Add("aaaaaaaaaa");
  EXPECT_EQ(Finish("aaa", Contact::kFailed), "a");
  EXPECT_EQ(Finish("a", Contact::kNone), "a");
  EXPECT_EQ(Finish("a", Contact::kSucceeded), "aaa");
}

TEST_F(ReceiverQueuesTest, ReceiversThatFailedDoNotUseTheReserve) {
  Add("abcdefgh");
  Finish("abcdefgh", Contact::kFailed);
  EXPECT_EQ(Add("abcdefgh"), "abcd");
  EXPECT_EQ(Add("z"), "z");
}

}  // namespace
}  // namespace quorate::changefeed
