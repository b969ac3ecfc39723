// RefSender: pushes the moves of a plan with their objects. A large history goes in steps, each of which is a push
// that moves a reference a part of its way, so an interruption loses only one step. Commits that are not on this way
// travel on kStepCarrier, which keeps only the merged history that it has carried last.
//
// Its arguments outlive it. Calls block. After an error the steps before it are on the server.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/import/destination.h"
#include "cli/import/plan.h"
#include "cli/import/report.h"
#include "cli/import/source.h"

namespace quorate::cli {

class RefSender {
 public:
  RefSender(const ImportSource& source, Destination& destination, ImportReport& report,
            const ShowProgress& progress)
      : source_(source), destination_(destination), report_(report), progress_(progress) {}

  // `stored` is the repository before the moves. Returns the reason for each name that was refused. For kStepCarrier
  // that means only that it stays.
  Result<Destination::Refusals> Send(std::vector<RefMove> moves, const StoredRepository& stored);

  // How many pushes have made progress.
  std::uint64_t steps() const { return steps_; }

 private:
  struct Step {
    std::string commit;
    bool is_on_the_way;  // The reference itself may stop there.
  };

  Status FindCommonObjects(const StoredRepository& stored);
  Status SendInSteps(std::span<const RefMove> moves);
  Status SendInTwo(const RefMove& move, const Step& step);
  Status SendWithoutCarrier(const RefMove& move, const std::string& reason);
  Result<bool> IsLargerThanStep(std::span<const RefMove> moves);
  Result<std::optional<Step>> FindStep(const RefMove& move) const;
  bool MayStopAt(const RefMove& move, const std::string& commit) const;
  Status SendAtOnce(std::span<const RefMove> moves);
  Result<Destination::Refusals> PushWithPack(std::span<const RefMove> moves);
  std::string Revisions(std::span<const RefMove> moves) const;

  const ImportSource& source_;
  Destination& destination_;
  ImportReport& report_;
  const ShowProgress& progress_;

  std::uint64_t step_bytes_ = 64 << 20;        // Shrinks if the server refuses a pack for its size.
  std::optional<std::uint64_t> source_bytes_;  // Of all its objects on disk.
  bool is_unfinished_ = false;                 // No client sees the steps.
  std::set<std::string> common_;               // Objects that both sides have, with their history.
  std::string carried_;  // The value of kStepCarrier. Empty: it does not exist.
  std::set<std::string> ever_carried_;
  Destination::Refusals refusals_;
  std::uint64_t steps_ = 0;
};

}  // namespace quorate::cli
