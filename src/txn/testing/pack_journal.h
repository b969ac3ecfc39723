// PackJournal: what happened to the packs of a script, as seen by the replica that received each
// one. The other replicas' events are not part of the script's output.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "txn/testing/stage.h"

namespace quorate::txn {

class PackJournal {
 public:
  // `stage` outlives it.
  explicit PackJournal(Stage& stage) : stage_(stage) {}

  // A pack with these bytes is about to come in at `home`.
  void Came(const std::string& bytes, Node& home);
  // The replicas that received packs.
  Stage::Nodes homes() const;

  // Records the events since the last call. Call it after each command to keep their order.
  void Note();
  // Returns the events recorded since the last call: those of objects::FakePacks, in order.
  std::vector<std::string> Take();
  // Quarantines that exist, anywhere.
  int quarantined() const;

 private:
  using Events = std::vector<std::string>;

  static std::string PackOf(const std::string& event);
  std::size_t Age(const Events& events) const;

  Stage& stage_;
  // For each pack, by its name in the events: the replica that received it last.
  std::map<std::string, Node*> homes_;
  std::vector<std::string> order_;  // Packs in the order in which they first arrived.
  Events noted_;
};

}  // namespace quorate::txn
