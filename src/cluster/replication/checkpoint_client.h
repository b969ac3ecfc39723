// CheckpointClient asks another node about one checkpoint of a partition (checkpoint_source.h).
//
// A call is repeated after a lost connection, so a transfer continues where it was. One thread at a
// time may call it. Calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/rpc/calls.h"
#include "cluster/transfer/transfer.h"
#include "env/clock.h"
#include "env/random.h"
#include "objects/store_source.h"
#include "peer/links.h"

namespace quorate::cluster {

class CheckpointClient final : public objects::ObjectSource {
 public:
  // The referenced objects must outlive the CheckpointClient. `cancelled` and `on_piece` are those
  // of CopyRequest, and may be null.
  CheckpointClient(peer::Links& links, TransferWindows& windows, const env::Clock& clock,
                   env::Random& random, NodeId from, std::function<bool()> cancelled,
                   std::function<Status(std::size_t)> on_piece)
      : links_(links),
        windows_(windows),
        clock_(clock),
        random_(random),
        from_(from),
        cancelled_(std::move(cancelled)),
        on_piece_(std::move(on_piece)) {}

  // The source keeps an unused checkpoint for longer than this, unless other nodes are waiting.
  static constexpr std::chrono::seconds kLostMax{60};

  // Opens the checkpoint, and waits until the other node has time for it.
  // internal::OpenCheckpointRequest explains `complete`. Returns kUnavailable if the partition was
  // not open on that node for `lost_max`.
  Status Open(PartitionId partition, bool complete, std::chrono::milliseconds lost_max);
  // Releases the checkpoint. Without this call, the source releases it later.
  void Close();

  const internal::OpenCheckpointResponse& opened() const { return opened_; }
  struct RecordPage {
    // The keys lack the partition's prefix.
    std::vector<std::pair<std::string, std::string>> records;
    bool last = false;
  };
  // Returns the next records of the state, which may be none. This and the functions below REQUIRE an open checkpoint.
  Result<RecordPage> ReadRecords();

  // The functions below implement objects::ObjectSource.
  const std::vector<objects::StoredFile>& files() const override { return opened_.files; }
  Result<std::vector<Comparison>> Compare(std::uint8_t first,
                                          std::span<const objects::GroupedNames> others) override;
  Result<std::vector<objects::StoredFile>> Pack(std::string_view names) override;
  void Expect(const std::vector<objects::StoredFile>& files) override;
  Result<std::string> Read(const std::string& name, std::uint64_t offset) override;

 private:
  Result<std::string> ReadPiece(const std::string& name, std::uint64_t offset);
  Result<std::string> RepeatWhileLost(const std::function<Result<std::string>()>& attempt,
                                      std::chrono::milliseconds lost_max);
  Result<std::string> AskOnce(std::string_view method, const std::string& request,
                              std::chrono::milliseconds timeout);
  template <class Call>
  Result<std::string> Ask(std::string_view method, const Call& call,
                          std::chrono::milliseconds timeout,
                          std::chrono::milliseconds lost_max = kLostMax);

  peer::Links& links_;
  TransferWindows& windows_;
  const env::Clock& clock_;
  env::Random& random_;
  const NodeId from_;
  const std::function<bool()> cancelled_;
  const std::function<Status(std::size_t)> on_piece_;
  internal::OpenCheckpointResponse opened_;
  std::unique_ptr<Transfer> transfer_;  // The transfer is null until the checkpoint is open.
  // The time since which the source has been lost. It persists across calls, because a copy
  // continues after the failure of a file that it can do without.
  std::optional<std::chrono::nanoseconds> lost_since_;
  std::uint64_t state_offset_ = 0;
  std::string partial_record_;
};

}  // namespace quorate::cluster
