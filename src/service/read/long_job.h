// Lets a worker run one of the node's long jobs, such as a check or a repack.
#pragma once

#include <type_traits>
#include <utility>

#include "base/result.h"
#include "service/read/worker.h"

namespace quorate::service {

// Waits for a place, and runs `work` on the pool `commands`. `work` returns a Result.
// kCancelled: the client has cancelled meanwhile.
template <class Work>
std::invoke_result_t<Work&> RunLongJob(Worker& worker, Work work) {
  const Admission::Grant grant = QUORATE_TRY(worker.Admit(WorkClass::kJob));
  return worker.Command(std::move(work));
}

}  // namespace quorate::service
