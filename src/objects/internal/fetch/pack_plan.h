// PackPlan fixes the order of the entries in the pack of a fetch, and the base of each delta.
//
// An entry is copied if it is whole, or a delta on an object that the client has or gets. Indexed
// entries keep their order, so most form long runs. Any other object gets a new base if there is a
// similar one: an earlier version at its path, or a relative in its stored chain of deltas.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/result.h"
#include "git/protocol/fetch_arguments.h"
#include "objects/internal/fetch/bounded_objects.h"
#include "objects/internal/fetch/fetch_items.h"

namespace quorate::objects::internal {

struct PackPlan {
  enum class Way : std::uint8_t {
    kCopy,
    // The step writes a new delta on `base` if that saves enough, and otherwise the whole object.
    kOnVersion,
    // The step works like kOnVersion, but tries no delta if the stored delta has more than half of the object's size.
    // Such a poor delta shows that the relative is not similar.
    kOnRelative,
    kWhole,
  };
  struct Step {
    Item item = 0;
    // A count above 1 denotes a run: indexed items with consecutive numbers, all of which are copied.
    std::uint32_t count = 1;
    Item base = 0;
    Way way = Way::kCopy;
    bool in_order = false;  // Steps with this flag have indexed items, in ascending order.
  };

  std::deque<Step> steps;
  // The stored forms of the items that are not indexed.
  std::vector<std::optional<PackedForm>> stored;
  std::uint64_t unpacked_bytes_max = 0;  // The size of the largest object that a step unpacks.
};

// Plans the pack without reading the content of any object. Fails like FetchAnswer::Plan().
Result<PackPlan> PlanPack(const FetchItems& items, const git::FetchArguments& arguments,
                          BoundedObjects& objects);

}  // namespace quorate::objects::internal
