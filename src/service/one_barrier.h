// OneBarrierRepository: a handle for one request that reads several times, such as a fetch that is tried in process
// and then by Git. Only its first snapshot waits for a read barrier, because the later ones have at least as much.
//
// Belongs to the strand of the request.
#pragma once

#include "env/stage_times.h"
#include "service/wrapped_repository.h"

namespace quorate::service {

class OneBarrierRepository final : public WrappedRepository {
 public:
  // `times` gets the wait for the barrier.
  OneBarrierRepository(RepositoryHandle inner, env::StageTimes& times)
      : WrappedRepository(std::move(inner)), times_(times) {}

  env::StageTimes& times() const { return times_; }
  bool has_passed() const { return has_passed_; }
  void NotePassed() { has_passed_ = true; }

 private:
  env::StageTimes& times_;
  bool has_passed_ = false;
};

}  // namespace quorate::service
