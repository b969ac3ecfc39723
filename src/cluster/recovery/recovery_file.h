// The summaries of a recovery as text, and the file in a data directory that has a running node take part
// in one.
//
//   DATA/recovery    every survivor stores it before any of them continues (LiveRecovery). Once it is
//                    decided, the next start carries it out and removes the file.
//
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

// JSON of several lines, without a final line feed.
std::string EncodeSummary(const NodeSummary& summary);

// The summaries with which a recovery is planned.
class Survivors {
 public:
  // `text` is what EncodeSummary() returned. kInvalidArgument: it is something else, or was written by
  // another release.
  Status Add(std::string_view text);
  // After the last Add(). Replaces earlier choices. Errors as PlanRecovery()'s.
  Status Choose(std::vector<HistoryChoice> choices);
  Result<RecoveryPlan> Plan() const { return PlanRecovery(nodes_, choices_); }

  const std::vector<NodeSummary>& nodes() const { return nodes_; }
  const std::vector<std::string>& texts() const { return texts_; }
  const std::vector<HistoryChoice>& choices() const { return choices_; }
  const NodeSummary* Find(NodeId node) const;
  // The id of the cluster that they become. It follows from the summaries, in whatever order, and from the chosen
  // histories. So survivors find the same one only if they make the same plan.
  std::string cluster() const;

 private:
  std::vector<NodeSummary> nodes_;
  std::vector<std::string> texts_;  // Each on one line.
  std::vector<HistoryChoice> choices_;
  std::string chosen_;  // Their effect: each fork with its history.
};

// HistoryChoice::Parse() of each.
Result<std::vector<HistoryChoice>> ParseChoices(const std::vector<std::string>& texts);

struct StoredRecovery {
  NodeId coordinator;    // The node that decides.
  bool decided = false;  // Every survivor has stored it, so nothing can prevent it any more.
  Survivors survivors{};
};

std::string EncodeRecovery(const StoredRecovery& recovery);
// kInvalidArgument.
Result<StoredRecovery> DecodeRecovery(std::string_view text);

// Each blocks. `data` is the data directory. A change is durable when the function returns; after a crash
// the file is the old or the new one.
Result<std::optional<StoredRecovery>> LoadRecovery(const std::string& data, env::FileSystem& files);
Status SaveRecovery(const StoredRecovery& recovery, const std::string& data,
                    env::FileSystem& files);
Status RemoveRecovery(const std::string& data, env::FileSystem& files);

// Carries out a decided recovery on a stopped survivor, unless that is done already: a crash may come before the file
// is removed. Blocks.
Status FinishRecovery(const Survivors& survivors, kv::Store& store, const log::LogStore& logs,
                      env::Logger& logger);

}  // namespace quorate::cluster
