// Encodes the summaries of a recovery as text, and stores the file by which a running node takes
// part in a recovery.
//
// Every survivor stores DATA/recovery before any of them continues (LiveRecovery). Once the
// recovery is decided, the next start carries it out and removes the file. See
// docs/formats/data_directory.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/recovery/recovery.h"
#include "env/file_system.h"
#include "env/logger.h"

namespace quorate::cluster {

// Returns JSON of several lines, without a final line feed.
std::string EncodeSummary(const NodeSummary& summary);

// The summaries with which a recovery is planned.
class Survivors {
 public:
  // Adds a result of EncodeSummary(). Fails with kInvalidArgument if `text` is something else, or
  // was written by another release.
  Status Add(std::string_view text);
  // Replaces earlier choices. Call it after the last Add(). Fails like PlanRecovery().
  Status Choose(std::vector<HistoryChoice> choices);
  Result<RecoveryPlan> Plan() const { return PlanRecovery(nodes_, choices_); }

  const std::vector<NodeSummary>& nodes() const { return nodes_; }
  const std::vector<std::string>& texts() const { return texts_; }
  const std::vector<HistoryChoice>& choices() const { return choices_; }
  const NodeSummary* Find(NodeId node) const;
  // Returns the id of the new cluster. It is derived from the summaries, in any order, and from the
  // chosen histories. So survivors compute the same id only if they make the same plan.
  std::string cluster() const;

 private:
  std::vector<NodeSummary> nodes_;
  // The summaries, each encoded on one line.
  std::vector<std::string> texts_;
  std::vector<HistoryChoice> choices_;
  // The effect of the choices: each fork with its chosen history.
  std::string chosen_;
};

// Applies HistoryChoice::Parse() to each text.
Result<std::vector<HistoryChoice>> ParseChoices(const std::vector<std::string>& texts);

struct StoredRecovery {
  NodeId coordinator;  // The node that decides.
  // True once every survivor has stored the recovery. Nothing can prevent it from then on.
  bool decided = false;
  Survivors survivors{};
};

std::string EncodeRecovery(const StoredRecovery& recovery);
// Fails with kInvalidArgument if the text is damaged or was written by another release.
Result<StoredRecovery> DecodeRecovery(std::string_view text);

// The next three functions block. `data` is the data directory. A change is durable when the
// function returns, and after a crash the file is either the old or the new one.
Result<std::optional<StoredRecovery>> LoadRecovery(const std::string& data, env::FileSystem& files);
Status SaveRecovery(const StoredRecovery& recovery, const std::string& data,
                    env::FileSystem& files);
Status RemoveRecovery(const std::string& data, env::FileSystem& files);

// Carries out a decided recovery on a stopped survivor, unless that is done already: a crash may come before the file
// is removed. Blocks.
Status FinishRecovery(const Survivors& survivors, kv::Store& store, const log::LogStore& logs,
                      env::Logger& logger);

}  // namespace quorate::cluster
