// SimulatedArchive: the folder into which the nodes of a simulation run archive, and what a restore from it must bring back.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "env/posix/file_system.h"
#include "sim/cluster/run_state.h"

namespace quorate::sim {

class SimulatedArchive {
 public:
  // What the clients knew at one time.
  struct Moment {
    struct Repository {
      std::shared_ptr<SimulatedRepository> repository;
      std::optional<SimulatedRepository::State> state;  // Nothing: it changed just then.
      std::uint64_t floor = 0;                          // Of its branch.
      std::string lfs{};                                // At the end: SimulatedClient::ReadLfs().
      std::set<git::ObjectId> sent{};                   // No other commit can have been pushed.
    };
    archive::Until until{};
    std::vector<Repository> repositories{};
    bool is_end = false;           // `sent` has only the tip of the cluster, whatever was forgiven.
    bool may_be_unplaced = false;  // The restore may fail and name the clock.
  };

  explicit SimulatedArchive(std::string folder);

  // For one process. Some answers are lost, and nothing is written after its death.
  archive::ArchiveFiles OpenFor(NodeLife& life);
  std::atomic<bool> away{false};

  static Moment Now(const RunState& place);
  // REQUIRES: the clients have stopped.
  static Result<Moment> End(RunState& place);

  // A node's clock is wrong from now on, or all are right again.
  void NoteWrongClock(std::chrono::microseconds ahead);
  void NoteRightClocks();
  bool has_had_wrong_clock() const { return !wrong_clocks_.empty(); }
  // What a restore to `moments[index]` must bring back, by the limits in docs/runbooks/restoring.md#after-a-wrong-clock.
  // REQUIRES: the clients had stopped at the last moment.
  Moment AllowForClocks(const std::vector<Moment>& moments, std::size_t index) const;

  // These return what is amiss, or nothing. `empty` is a new node without others.
  std::string FindWrongRestore(const Moment& moment, NodeLife& empty);
  std::string FindDamage();

  std::uint64_t CountLfsFiles() const;  // Several copies of a file count once.

 private:
  // In microseconds.
  struct WrongClock {
    std::int64_t ahead = 0;
    std::int64_t from = 0;
    std::optional<std::int64_t> to{};
  };

  const std::string folder_;
  env::PosixFileSystem files_;
  std::atomic<std::uint64_t> writes_{0};
  std::vector<WrongClock> wrong_clocks_;
};

// A node does not say that the archive has everything.
std::string FindLag(const RunState& place);

}  // namespace quorate::sim
