// OneBarrierRepository: a handle for one request that reads several times, such as a fetch that is tried in process
// and then by Git. Only its first snapshot waits for a read barrier, because the later ones have at least as much.
//
// Belongs to the strand of the request.
#pragma once

#include "service/wrapped_repository.h"

namespace quorate::service {

class OneBarrierRepository final : public WrappedRepository {
 public:
  using WrappedRepository::WrappedRepository;

  bool has_passed() const { return has_passed_; }
  void NotePassed() { has_passed_ = true; }

 private:
  bool has_passed_ = false;
};

}  // namespace quorate::service
