// Validate(): decides whether a transaction may take its place in the log. The specification of
// isolation, as short as possible.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "sim/txn/model.h"
#include "sim/txn/spec.h"
#include "txn/consumer.h"

namespace quorate::sim {

struct Validation {
  std::optional<std::string> refused;  // Why it must not be committed.
  // For each of Spec::refs: whether it is left out. Only for transactions that may commit in part.
  std::vector<bool> refs_left_out;
  std::map<std::string, Value> changes;
  std::vector<const PackWrite*> packs;  // Those that it brings.

  bool changes_nothing() const { return changes.empty() && packs.empty(); }
};

// Validates a transaction that read at `snapshot` and follows the entry at `at`.
Validation Validate(const Model& model, const Spec& spec, Lsn snapshot, Lsn at,
                    bool validate_reads);

// A consumer that an entry creates does not know its LSN before the entry has one.
Value AtEntry(Value value, Lsn lsn);
// Parses TextOf(); nullopt while the consumer has no LSN.
std::optional<txn::Consumer> ParseConsumer(const std::string& text);

}  // namespace quorate::sim
