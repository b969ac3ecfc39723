// Transfers over a simulated link, in one thread and under a simulated clock.
#include "cluster/transfer/transfer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <map>

#include "base/testing/prng.h"
#include "cluster/testing/held_calls.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

class TransferTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kPiece = TransferWindows::kPieceBytes;
  static constexpr std::uint64_t kMega = 1'000'000;
  using Files = std::vector<internal::TransferFile>;

  struct Reader {
    std::unique_ptr<Transfer> transfer;
    Files files;
    std::vector<std::uint64_t> sizes{};  // Of the files that it has finished.
    std::uint64_t offset = 0;
    int errors = 0;

    bool done() const { return sizes.size() == files.size(); }
  };

  // The name of a file is a number. Its bytes depend on that and on their offset.
  static std::string_view BytesAt(const std::string& name, std::uint64_t offset,
                                  std::uint64_t length) {
    constexpr std::uint64_t kPeriod = 65'521;
    static const std::string pattern = [] {
      std::string bytes(kPeriod, '\0');
      Prng prng(1);
      std::ranges::generate(bytes, [&] { return static_cast<char>(prng.Next()); });
      while (bytes.size() < kPeriod + internal::kPieceBytesMax) {
        bytes += bytes;
      }
      return bytes;
    }();
    return std::string_view(pattern).substr((std::stoull(name) + offset) % kPeriod, length);
  }

  internal::TransferFile AddFile(std::uint64_t size) {
    const std::string name = std::to_string(stored_.size());
    stored_[name] = size;
    return {.name = name, .size = size};
  }

  Reader& Begin(const Files& files, NodeId node = NodeId{2}) {
    const TransferSource source{.node = node, .method = "read"};
    readers_.push_back({.transfer = std::make_unique<Transfer>(source, links_, *windows_,
                                                               [this] { return cancelled_; }),
                        .files = files});
    readers_.back().transfer->Expect(files);
    return readers_.back();
  }

  // Reads what has arrived. It repeats a lost read, and skips a file after another error.
  static void Consume(Reader& reader) {
    while (!reader.done()) {
      const std::string& name = reader.files[reader.sizes.size()].name;
      const auto arrived = reader.transfer->ReadWithin({.timeout = {}}, name, reader.offset);
      if (!arrived) {
        return;
      }
      const Result<std::string>& piece = *arrived;
      reader.errors += piece ? 0 : 1;
      if (piece && !piece->empty()) {
        EXPECT_TRUE(*piece == BytesAt(name, reader.offset, piece->size())) << reader.offset;
        reader.offset += piece->size();
      } else if (!IsLostCall(piece)) {
        reader.sizes.push_back(std::exchange(reader.offset, 0));
      }
    }
  }

  Result<std::string> Serve(const HeldCalls::Held& call) {
    ++calls_;
    if (lose_one_in_ != 0 && prng_.OneIn(lose_one_in_)) {
      return Error(prng_.OneIn(2) ? Code::kOutcomeUnknown : Code::kUnavailable, "lost");
    }
    const auto asked = DecodeFields<internal::ReadPieceRequest>(call.request)
                           .value_or(internal::ReadPieceRequest());
    if (!stored_.contains(asked.name)) {
      return Error(Code::kNotFound, "no such file");
    }
    const std::uint64_t left = std::max(stored_[asked.name], asked.offset) - asked.offset;
    return std::string(BytesAt(asked.name, asked.offset, std::min(left, asked.length)));
  }

  // Answers queue before the link.
  void Schedule(HeldCalls::Held call) {
    Result<std::string> answer = Serve(call);
    const double bits = answer ? 8 * static_cast<double>(answer->size()) : 0;
    busy_until_ = std::max(busy_until_, now_) + bits / (mbit_ * 1e6);
    const double due =
        busy_until_ + round_trip_ + static_cast<double>(prng_.Below(jitter_ms_ + 1)) / 1000;
    EXPECT_LT(due - now_, std::chrono::duration<double>(call.timeout).count());
    due_.emplace(due, [done = std::move(call.done), answer = std::move(answer)]() mutable {
      std::move(done)(std::move(answer));
    });
  }

  // Returns false if no answer was left to deliver.
  bool Step() {
    std::ranges::for_each(readers_, Consume);
    while (!links_.calls.empty()) {
      Schedule(links_.TakeFirst());
    }
    reserved_max_ = std::max(reserved_max_, Reserved());
    if (due_.empty()) {
      return false;
    }
    auto next = due_.extract(due_.begin());
    clock_.Pass(std::chrono::round<std::chrono::nanoseconds>(
        std::chrono::duration<double>(next.key() - now_)));
    now_ = next.key();
    std::move(next.mapped())();
    std::ranges::for_each(readers_, Consume);
    return true;
  }

  // Until the reader is done or has reached `offset`. Returns the seconds.
  double Drive(const Reader& reader, std::uint64_t offset = UINT64_MAX) {
    const double begun = now_;
    while (!reader.done() && reader.offset < offset && Step()) {
    }
    EXPECT_TRUE(reader.done() || reader.offset >= offset);
    return now_ - begun;
  }

  // The share of the link that the next `bytes` use.
  double MeasureShare(const Reader& reader, std::uint64_t bytes) {
    return 8 * static_cast<double>(bytes) / Drive(reader, reader.offset + bytes) / (mbit_ * 1e6);
  }

  void EndAll() {
    readers_.clear();
    while (Step()) {
    }
    EXPECT_EQ(Reserved(), 0U);
  }

  std::uint64_t Reserved() {
    return static_cast<std::uint64_t>(
        metrics_.Value("quorate_transfer_reserved_bytes").value_or(0));
  }

  // With sizes around the ends of pieces. Some have a head, are shorter than expected, or are missing.
  internal::TransferFile AddRandomFile() {
    const std::uint64_t pieces = prng_.Below(6);
    const std::uint64_t factor = prng_.Below(3);
    internal::TransferFile file = AddFile(pieces * kPiece + factor * prng_.Below(kPiece));
    std::uint64_t& stored = stored_[file.name];
    stored = prng_.OneIn(5) ? prng_.Below(stored + 1) : stored;
    file.size = prng_.OneIn(3) ? internal::kUnknownSize : file.size;
    if (prng_.OneIn(3)) {
      file.head = BytesAt(file.name, 0, std::min(stored, prng_.Below(2 * kPiece)));
    } else if (prng_.OneIn(8)) {
      file.name = "99999" + file.name;
    }
    return file;
  }

  env::ManualEnv clock_;
  env::FakeMetrics metrics_;
  const std::shared_ptr<TransferWindows> windows_ =
      std::make_shared<TransferWindows>(clock_, metrics_);
  HeldCalls links_;
  std::multimap<double, env::Task> due_;
  std::list<Reader> readers_;
  std::map<std::string, std::uint64_t> stored_;
  Prng prng_{1};

  double mbit_ = 100;
  double round_trip_ = 0.2;  // Times are in seconds.
  std::uint64_t jitter_ms_ = 0;
  std::uint64_t lose_one_in_ = 0;
  bool cancelled_ = false;

  double now_ = 0;
  double busy_until_ = 0;
  int calls_ = 0;
  std::uint64_t reserved_max_ = 0;
};

TEST_F(TransferTest, AnswersThatAreLateReorderedOrLostChangeNoByte) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    prng_ = Prng(seed);
    jitter_ms_ = prng_.Below(3000);
    lose_one_in_ = prng_.Below(3) * 10;
    for (int i = 0; i < 2; ++i) {
      Begin({AddRandomFile(), AddRandomFile(), AddRandomFile()});
    }
    for (const Reader& reader : readers_) {
      Drive(reader);
      for (std::size_t i = 0; i < reader.sizes.size(); ++i) {
        const auto stored = stored_.find(reader.files[i].name);
        EXPECT_EQ(reader.sizes[i], stored == stored_.end() ? 0 : stored->second);
      }
    }
    EndAll();
  }
}

TEST_F(TransferTest, FillsAFarLink) {
  const Reader& reader = Begin({AddFile(25 * kMega)});
  Drive(reader, 3 * kMega);
  EXPECT_GT(MeasureShare(reader, 20 * kMega), 0.9);
  EndAll();
}

TEST_F(TransferTest, TheWindowGrowsForAFastLinkAndForALongerRoute) {
  mbit_ = 400;
  round_trip_ = 0.01;
  const Reader& reader = Begin({AddFile(1000 * kMega)});
  Drive(reader, 10 * kMega);
  round_trip_ = 0.2;
  Drive(reader, 80 * kMega);
  EXPECT_GT(MeasureShare(reader, 30 * kMega), 0.9);
}

TEST_F(TransferTest, ASmallTransferPassesALargeOneOnASlowLink) {
  mbit_ = 20;
  round_trip_ = 0.05;
  const Reader& large = Begin({AddFile(100 * kMega)});
  EXPECT_GT(MeasureShare(large, 10 * kMega), 0.9);
  EXPECT_LT(Drive(Begin({AddFile(200'000)})), 0.7);
  readers_.pop_back();
  EXPECT_GT(MeasureShare(Begin({AddFile(10 * kMega)}), 5 * kMega), 0.3);
}

// Schedule() checks the timeouts.
TEST_F(TransferTest, AVerySlowLinkCausesNoTimeout) {
  mbit_ = 0.3;
  EXPECT_GT(MeasureShare(Begin({AddFile(8 * kMega)}), 8 * kMega), 0.9);
}

TEST_F(TransferTest, ManySmallFilesTakeTwoRoundTripsAndNoEmptyRead) {
  Files files(300);
  std::ranges::generate(files, [this] { return AddFile(1000); });
  EXPECT_LT(Drive(Begin(files)), 2.5 * round_trip_);
  EXPECT_EQ(calls_, 300);
}

TEST_F(TransferTest, SmallFilesOfUnknownSizeTakeOneCallEach) {
  EXPECT_LT(Drive(Begin({{.name = AddFile(200'000).name}, {.name = AddFile(1000).name}})),
            1.5 * round_trip_);
  EXPECT_EQ(calls_, 2);
}

TEST_F(TransferTest, AWholeHeadNeedsNoCall) {
  internal::TransferFile file = AddFile(kMega);
  file.head = BytesAt(file.name, 0, kMega);
  const Reader& reader = Begin({file});
  Drive(reader);
  EXPECT_EQ(reader.sizes.at(0), kMega);
  EXPECT_EQ(calls_, 0);
}

TEST_F(TransferTest, AllTransfersOfANodeShareOneBound) {
  constexpr std::uint64_t kNodes = 20;
  for (std::uint64_t node = 1; node <= kNodes; ++node) {
    Consume(Begin({AddFile(100 * kMega)}, NodeId{node}));
    EXPECT_EQ(links_.calls.back().to, NodeId{node}) << "none waits for the others";
  }
  EXPECT_LE(Reserved(), TransferWindows::kNodeBytesMax + kNodes * kPiece);
  readers_.clear();
  EXPECT_GT(Reserved(), 0U) << "the answers may still come";
  links_.calls.clear();
  EXPECT_EQ(Reserved(), 0U);
}

TEST_F(TransferTest, ContinuesAfterItsSourceHasDiedAndEndsWhereTheFileHasShrunk) {
  const Reader& reader = Begin({AddFile(30 * kMega)});
  Drive(reader, 2 * kMega);
  due_.clear();
  links_.calls.clear();
  stored_["0"] = 9 * kMega;
  Drive(reader);
  EXPECT_EQ(reader.errors, 1);
  EXPECT_EQ(reader.sizes.at(0), 9 * kMega);
  EXPECT_LE(reserved_max_, TransferWindows::kWindowBytesMax);
}

TEST_F(TransferTest, AReaderMayBeginAgainOrCancel) {
  Reader& reader = Begin({AddFile(10 * kMega)});
  Drive(reader, kMega);
  reader.offset = 0;
  Drive(reader, 2 * kMega);
  cancelled_ = true;
  EXPECT_EQ(reader.transfer->Read("0", reader.offset).error().code(), Code::kCancelled);
  EndAll();
}

}  // namespace
}  // namespace quorate::cluster
