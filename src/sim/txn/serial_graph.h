// SerialGraph: finds which transactions must precede which others in any equivalent serial order.
//
// Edges follow from reads and writes. A writer precedes the readers of its version and the writer
// of the next version. A reader precedes the next writer of what it read, including names that it
// found missing under a prefix. A transaction that was answered before another began precedes it. A
// cycle means that no serial order explains the history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "sim/txn/model.h"
#include "sim/txn/spec.h"

namespace quorate::sim {

// A committed transaction.
struct Happened {
  std::string name;
  const Spec* spec = nullptr;
  Lsn snapshot;
  Lsn lsn;
  std::uint64_t began = 0;     // Steps of the run.
  std::uint64_t answered = 0;  // 0: never answered.
};

// Returns a cycle as text ("t3 -reads before the write of-> t5 -...-> t3"), or nullopt. `all`
// ascends by LSN; `model` contains them. Reads bind only serializable transactions.
std::optional<std::string> FindCycle(const std::vector<Happened>& all, const Model& model);

}  // namespace quorate::sim
