// YearTeam uses the cluster during a simulated year, one request at a time through any node, and keeps the ledger.
// It starts no job. Every request must succeed in the end, so the team repeats it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "base/testing/prng.h"
#include "sim/cluster/requests.h"
#include "sim/cluster/run_state.h"
#include "sim/cluster/year/ledger.h"

namespace quorate::sim {

class YearTeam {
 public:
  // Repeats a request until it succeeds, or fails the run. `what` is for the log.
  using Insist = std::function<void(const std::string& what, const std::function<Status()>&)>;

  // All references outlive it.
  YearTeam(RunState& place, YearLedger& ledger, Prng& prng, Insist insist)
      : place_(place), ledger_(ledger), prng_(prng), insist_(std::move(insist)) {}

  // All calls block.

  // Some pushes and forced pushes, and perhaps a creation, a fork or a deletion.
  void Work();
  // A repository begins with a push, a setting or an import.
  void Create();
  void PushToBusy();
  // Each branch must be where the ledger has it, with all its objects and LFS files.
  void ReadAll();

 private:
  YearRepository& AnyRepository();
  std::string NewName(const char* kind);
  std::shared_ptr<NodeLife> AnyLife(const RunState::Nodes& nodes);
  Status Send(const std::string& name, service::Effect effect,
              std::function<Status(const ServedRequest&)> serve);
  Result<std::optional<git::ObjectId>> ReadTip(const std::string& name);
  void Make(YearRepository& repository, const std::function<Status(NodeLife&)>& make);
  void Configure(const YearRepository& repository, std::string_view name, std::string_view value);
  void Push(YearRepository& repository, bool forced);
  void Fork();
  void Delete();

  RunState& place_;
  YearLedger& ledger_;
  Prng& prng_;
  const Insist insist_;
  int last_number_ = 0;  // Of a name, a commit or an LFS file.
};

}  // namespace quorate::sim
