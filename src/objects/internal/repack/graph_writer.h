// GraphWriter has Git write the commit-graph of a store, with changed-path filters (decision 0048).
//
// Each process computes one slice of the filters and replaces the chain atomically, so a crash or a cancellation loses
// at most that slice. IsIncomplete() is safe from any thread. The other calls belong to a repack, and block.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "objects/repack.h"

namespace quorate::objects::internal {

struct StoreContext;

class GraphWriter {
 public:
  explicit GraphWriter(StoreContext& context, std::uint32_t filters_per_slice = 20'000)
      : context_(context), filters_per_slice_(filters_per_slice) {}

  // Returns whether a repack would write a missing graph or missing filters.
  bool IsIncomplete();

  // Makes the next Update() write the graph, however few commits are new.
  void MarkDue() { is_due_ = true; }
  // Adds the new commits to the graph, if there are enough of them. With `without_dropped`, the graph keeps only the
  // commits that the tips reach. Call it before the packs of dropped objects are removed.
  Status Update(const RepackRequest& request, bool without_dropped);
  // Computes the filters that are still missing. If Git could not compute one, here or in Update(), this call fails
  // once. The store then gets no new filters until it is opened again.
  Status CompleteFilters(const RepackRequest& request);

 private:
  bool LacksGraph();
  std::uint64_t CountMissingFilters();
  Status WriteSlice(const RepackRequest& request, bool replaces);
  Status RunGit(const RepackRequest& request, bool replaces, std::uint32_t filters_max);

  StoreContext& context_;
  std::uint32_t filters_per_slice_;
  bool is_due_ = false;
  bool computes_filters_ = true;
  std::optional<Error> unreported_;     // The error that turned computes_filters_ off.
  std::atomic<bool> is_stuck_ = false;  // The last repack could not complete the graph.
};

}  // namespace quorate::objects::internal
