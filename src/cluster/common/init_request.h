// InitRequest carries `quorate cluster init` or `quorate cluster bootstrap` to a node that waits to join.
//
// Safe from any thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"

namespace quorate::cluster {

class InitRequest {
 public:
  // The callback gets the number of nodes that the new cluster will have, or 0 if this node has
  // joined one that existed.
  using Done = Callback<Result<std::size_t>>;

  struct Terms {
    // The number of nodes that must be waiting, including this one.
    std::size_t nodes = 1;
    // True if the request comes from a program, which cannot know whether a cluster was lost here.
    bool unattended = false;
  };

  // Submits a request. `done` runs once, on any thread. It gets kConflict if another request is
  // under way.
  void Make(Terms terms, Done done);

  // Returns the terms of the request, if there is one. From then until Answer(), other nodes must be told that this one is
  // bootstrapping.
  std::optional<Terms> Begin();
  bool is_begun() const;
  // Answers the request, if there is one.
  void Answer(Result<std::size_t> outcome);
  // Answers the request like Answer(), and gives the same answer to all later requests.
  void Close(const Result<std::size_t>& outcome);

  // Notes that a member of a cluster expects one of its nodes here. This node then asks `address`
  // like the addresses in `join`.
  void NoteCaller(const std::string& address);
  // Returns the last address given to NoteCaller(), or an empty string.
  std::string caller() const;

 private:
  mutable Mutex mutex_;
  std::optional<Done> done_ QUORATE_GUARDED_BY(mutex_);
  Terms terms_ QUORATE_GUARDED_BY(mutex_);
  bool begun_ QUORATE_GUARDED_BY(mutex_) = false;
  std::string caller_ QUORATE_GUARDED_BY(mutex_);
  std::optional<Result<std::size_t>> closed_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
