// QueryCharges has the memory that one attempt of a query has charged.
//
// A grant refers to the client. So Clear() ends it with the request, even if a cache has kept the charged object. Safe from
// any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "base/mutex.h"
#include "service/admission/admission.h"

namespace quorate::service {

class QueryCharges : public std::enable_shared_from_this<QueryCharges> {
 public:
  // Takes a grant of `bytes` from which later charges are paid.
  void Prepay(Admission::Grant grant, std::uint64_t bytes);
  // Returns the part of that grant which no charge uses.
  void ReturnSpare();
  // Charges `bytes` while the result exists. `prepaid` of them are spare, and `grant` covers the rest.
  std::shared_ptr<const void> Add(std::uint64_t bytes, std::uint64_t prepaid,
                                  std::optional<Admission::Grant> grant);
  void Clear();

  std::uint64_t bytes() const;
  std::uint64_t spare() const;

 private:
  mutable Mutex mutex_;
  std::map<std::uint64_t, std::optional<Admission::Grant>> grants_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t next_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::optional<Admission::Grant> advance_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t advance_bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t spare_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::service
