// Admission decides when the work of any protocol may begin. docs/operating/load.md has its rules.
//
// Each class of work has places of its own. All classes share one budget of memory, of which downloads get half. A request
// may ask for more in any order, because DeadlockBreaker watches all waits. Safe from any thread. Outlives its grants.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "net/asio.h"
#include "net/client.h"
#include "service/admission/caller_pool.h"
#include "service/admission/concurrency_limiter.h"
#include "service/admission/request_table.h"
#include "service/channel.h"

namespace quorate::service {

struct ServiceDeps;
struct ServiceOptions;
class ChildMemory;

enum class WorkClass : std::uint8_t {
  kFetchProcess,  // `git upload-pack`
  kFetchStream,   // A large fetch that is answered in process.
  kPushProcess,   // The indexing of a large pack, from its first bytes.
  kPushCommands,  // A push of very many references.
  kQuery,         // From its start to the end of its answer.
  kQueryMemory,   // Its places are bytes.
  kQueryProcess,
  kQuarantineProcess,  // The same for a query about a push that waits for the answer.
  kDownloadProcess,    // The same for a long answer, which a slow client holds up.
  kDownloadMemory,     // Its places are bytes. Processes and LFS files of downloads take them too.
  kRemote,             // Work with other Git servers, and rewriting history.
  kBody,               // A large JSON request. Its places are bytes.
  kLfsUpload,
  kLfsDownload,
  kJob,         // Repacks, checks or purges a repository.
  kListingJob,  // A long job that any reader may start.
  kMirrorJob,   // Waits for a run of a mirror.
};

enum class ThreadsFor : std::uint8_t { kReads, kWrites, kScripts, kCommands };

// The name of an anonymous caller. One IPv6 client has a whole /64.
std::string CallerAt(std::string_view address);

class Admission : public std::enable_shared_from_this<Admission> {
 public:
  // A place and its memory. Returned when destroyed.
  struct Grant {
    ConcurrencyLimiter::Permit place;
    std::optional<ConcurrencyLimiter::Permit> memory{};
    std::optional<ConcurrencyLimiter::Permit> download_share{};
    std::shared_ptr<const void> watch{};  // In place of these two, for processes.
    env::ChildLimits limits{};            // For the processes of this work.
  };
  using OnWait = std::function<Awaitable<void>()>;  // Demand::on_wait

  Admission(const ServiceOptions& options, const ServiceDeps& deps);
  ~Admission();

  // Waits for a place, and then for `bytes` of memory beyond the usual amount of its class. Runs on the strand of
  // `client`, which outlives the grant.
  //   kUnavailable        no place became free in time
  //   kResourceExhausted  the same for memory or a query
  //   kCancelled          `cancelled` was requested
  Awaitable<Result<Grant>> Admit(WorkClass work, net::Client& client, std::stop_token cancelled,
                                 std::uint64_t bytes = 0);
  // The same, until the client of `source` leaves. REQUIRES: its request was read to the end.
  Awaitable<Result<Grant>> AdmitFor(WorkClass work, Source& source, std::uint64_t bytes = 0);
  Awaitable<Result<Grant>> AdmitWithProgress(WorkClass work, net::Client& client,
                                             std::stop_token cancelled, OnWait on_wait);
  // The general form. `demand.amount` has the bytes.
  Awaitable<Result<Grant>> Acquire(WorkClass work, net::Client& client, Demand demand);
  // kResourceExhausted: even on an idle node, a query that holds `held` bytes does not get `more`.
  Status CheckQueryFits(std::uint64_t held, std::uint64_t more) const;
  // The most that a query gets at once.
  std::uint64_t query_bytes_max() const { return QueryBottleneck().share_max(); }
  // For a wait at another limiter (Demand::breaker).
  DeadlockBreaker& breaker() { return *breaker_; }

  // Every request begins here, once its caller is known. Sets the origin of `client`. Fails like RequestTable::Enter().
  Result<RequestTable::Entry> Enter(net::Client& client, net::Origin origin, std::size_t capacity);
  CallerPool Threads(ThreadsFor use, const net::Client& client);

  // A caller gets this much memory even while another one takes all that it can.
  std::uint64_t reserved_bytes() const { return memory_->reserve() / 2; }
  NodeUsage Describe() const;

 private:
  struct Class;
  void AddClasses(const ServiceOptions& options, const ServiceDeps& deps);
  Class& ClassOf(WorkClass work) const { return *classes_[static_cast<std::size_t>(work)]; }
  const ConcurrencyLimiter& QueryBottleneck() const;

  const std::uint64_t memory_bytes_max_;
  const std::shared_ptr<ConcurrencyLimiter> memory_;
  std::shared_ptr<ChildMemory> children_;
  std::unique_ptr<DeadlockBreaker> breaker_;
  RequestTable requests_;
  std::vector<std::shared_ptr<Class>> classes_;       // By WorkClass.
  std::vector<std::shared_ptr<PoolShares>> threads_;  // By ThreadsFor.
};

}  // namespace quorate::service
