// CheckpointClient asks another node about one checkpoint of a partition (checkpoint_source.h).
//
// A call is repeated after a lost connection, so a transfer continues where it was. One thread at a time;
// calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/rpc/calls.h"
#include "env/clock.h"
#include "env/random.h"
#include "objects/store_source.h"
#include "peer/links.h"

namespace quorate::cluster {

class CheckpointClient final : public objects::ObjectSource {
 public:
  // All outlive it. The functions are those of CopyRequest, and may be null.
  CheckpointClient(peer::Links& links, const env::Clock& clock, env::Random& random, NodeId from,
                   std::function<bool()> cancelled, std::function<Status(std::size_t)> on_piece)
      : links_(links),
        clock_(clock),
        random_(random),
        from_(from),
        cancelled_(std::move(cancelled)),
        on_piece_(std::move(on_piece)) {}

  // The source keeps a checkpoint longer than this without being asked, unless other nodes wait.
  static constexpr std::chrono::seconds kLostMax{60};

  // Waits until the other node has time for it. `complete` is that of internal::OpenCheckpointRequest.
  // kUnavailable: the partition was not open there for `lost_max`.
  Status Open(PartitionId partition, bool complete, std::chrono::milliseconds lost_max);
  // The source releases it later, too.
  void Close();

  const internal::OpenCheckpointResponse& opened() const { return opened_; }
  Result<internal::ReadStateResponse> ReadState(const std::string& after);

  // objects::ObjectSource
  const std::vector<objects::StoredFile>& files() const override { return files_; }
  Result<Comparison> Compare(std::uint8_t first, const objects::GroupedNames& other) override;
  Result<std::vector<objects::StoredFile>> Pack(std::string_view names) override;
  Result<std::string> Read(const std::string& name, std::uint64_t offset) override;

 private:
  Result<std::string> AskOnce(std::string_view method, const std::string& request,
                              std::chrono::milliseconds timeout);
  template <class Call>
  Result<std::string> Ask(std::string_view method, const Call& call,
                          std::chrono::milliseconds timeout,
                          std::chrono::milliseconds lost_max = kLostMax);
  Status CheckCancelled() const;

  peer::Links& links_;
  const env::Clock& clock_;
  env::Random& random_;
  const NodeId from_;
  const std::function<bool()> cancelled_;
  const std::function<Status(std::size_t)> on_piece_;
  internal::OpenCheckpointResponse opened_;
  std::vector<objects::StoredFile> files_;
};

}  // namespace quorate::cluster
