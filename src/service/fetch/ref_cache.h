// RefCache: rendered reference advertisements and ls-refs answers, shared by all requests.
//
// `key` identifies the question: partition, repository, kind, prefixes. An answer is valid for one
// ref version and is replaced by a newer one. The cache also remembers the newest LSN at which an
// answer was found valid, so that a request at that LSN need not read the ref version. When the
// bytes exceed the bound, the least recently used answers are removed. Requests for the same answer
// at the same time render it once.
//
// Safe from any thread. GetOrRender() blocks while any thread renders the answer.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/metrics.h"
#include "service/fetch/ref_listing.h"

namespace quorate::service {

class RefCache {
 public:
  using Answer = std::shared_ptr<const RefListing>;
  // `former` is the answer for another version, or null.
  using Render = std::function<Result<Answer>(const RefListing* former)>;

  // The counters outlive it.
  RefCache(std::size_t bytes_max, env::Counter& hits, env::Counter& misses)
      : bytes_max_(bytes_max), hits_(hits), misses_(misses) {}

  RefCache(const RefCache&) = delete;
  RefCache& operator=(const RefCache&) = delete;

  // The LSN of the references' last change, and the LSN at which that was read.
  struct Version {
    Lsn changed;
    Lsn read_at;
  };

  // The answer for `key` if one is known that contains everything up to `at`; else null.
  Answer FindCurrent(const std::string& key, Lsn at);

  // The answer for `key` at `version`. `render` is called without a lock if it is not there; its
  // errors are returned and not remembered.
  Result<Answer> GetOrRender(const std::string& key, Version version, const Render& render);

  std::size_t bytes() const;

 private:
  struct Entry {
    std::string key;
    Version version;
    Answer answer;
  };
  using Entries = std::list<Entry>;  // Most recently used first.

  Answer Use(Entries::iterator entry) QUORATE_REQUIRES(mutex_);
  void Insert(const std::string& key, Version version, const Answer& answer)
      QUORATE_REQUIRES(mutex_);
  void Erase(Entries::iterator entry) QUORATE_REQUIRES(mutex_);

  const std::size_t bytes_max_;
  env::Counter& hits_;
  env::Counter& misses_;

  mutable Mutex mutex_;  // Guards the members below.
  ConditionVariable rendered_;
  Entries entries_ QUORATE_GUARDED_BY(mutex_);
  std::unordered_map<std::string, Entries::iterator> by_key_ QUORATE_GUARDED_BY(mutex_);
  std::unordered_set<std::string> rendering_ QUORATE_GUARDED_BY(mutex_);  // Key and last change.
  std::size_t bytes_ QUORATE_GUARDED_BY(mutex_) = 0;                      // Keys and answers.
};

}  // namespace quorate::service
