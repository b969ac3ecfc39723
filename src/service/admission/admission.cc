#include "service/admission/admission.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "base/check.h"
#include "hooks/scripts.h"
#include "service/admission/child_memory.h"
#include "service/admission/deadlock_breaker.h"
#include "service/layer.h"

namespace quorate::service {
namespace {

constexpr std::uint64_t kMebibyte = 1 << 20;

enum class PlaceKind : std::uint8_t { kTask, kByte, kProcess, kQueryProcess };

struct ClassRow {
  WorkClass work;
  const char* name;  // For metrics.
  const char* what;  // For messages.
  PlaceKind place;
  std::uint64_t places;
  std::uint64_t mebibytes;  // Charged for each place.
  std::chrono::milliseconds wait_max;
};

std::vector<ClassRow> ClassRows(const ServiceOptions& options) {
  using enum WorkClass;
  using namespace std::chrono_literals;
  const std::uint64_t children = options.children_max;
  const std::uint64_t transfers = options.lfs_transfers_max;
  // What a query holds without a charge stays a small part of the budget.
  const auto queries =
      std::clamp<std::uint64_t>(options.request_bytes_max / (4 * kMebibyte), 16, 2048);
  const std::uint64_t query_bytes = std::max<std::uint64_t>(children, 8) * 64 * kMebibyte;
  const std::uint64_t download_bytes =
      std::min(options.request_bytes_max / 2, std::max(query_bytes, transfers * 4 * kMebibyte));
  const std::chrono::milliseconds wait = options.child_wait;
  // clang-format off
  return {
      {kFetchProcess,      "fetch_process",      "fetches",             PlaceKind::kProcess,      children,        8,  wait},
      {kFetchStream,       "fetch_stream",       "fetches",             PlaceKind::kTask,         children,        1,  wait},
      {kPushProcess,       "push_process",       "large pushes",        PlaceKind::kProcess,      children,        8,  wait},
      {kPushCommands,      "push_commands",      "large pushes",        PlaceKind::kTask,         children,        0,  wait},
      {kQuery,             "query",              "queries",             PlaceKind::kTask,         queries,         0,  60s},
      {kQueryMemory,       "query_memory",       "large queries",       PlaceKind::kByte,         query_bytes,     0,  60s},
      {kQueryProcess,      "query_process",      "queries",             PlaceKind::kQueryProcess, children,        4,  wait},
      {kQuarantineProcess, "quarantine_process", "queries",             PlaceKind::kQueryProcess, children,        4,  wait},
      // Git loads whole files, of which the caller knows nothing.
      {kDownloadProcess,   "download_process",   "downloads",           PlaceKind::kProcess,      children,        32, wait},
      {kDownloadMemory,    "download_memory",    "downloads",           PlaceKind::kByte,         download_bytes,  0,  60s},
      {kRemote,            "remote",             "mirrors and imports", PlaceKind::kProcess,      children,        16, wait},
      {kBody,              "body",               "large writes",        PlaceKind::kByte,         512 * kMebibyte, 0,  20s},
      // git-lfs gives up after 30 s of silence.
      {kLfsUpload,         "lfs_upload",         "LFS uploads",         PlaceKind::kTask,         transfers,       2,  20s},
      {kLfsDownload,       "lfs_download",       "LFS downloads",       PlaceKind::kTask,         transfers,       2,  20s},
      // Each job takes a thread for long. One caller gets two places.
      {kJob,               "job",                "long jobs",           PlaceKind::kProcess,      3,               16, 24h},
      {kListingJob,        "listing_job",        "long listings",       PlaceKind::kProcess,      2,               16, 24h},
      {kMirrorJob,         "mirror_job",         "syncs of mirrors",    PlaceKind::kTask,         4,               0,  24h},
  };
  // clang-format on
}

// Some classes also report their use under a name of their own.
env::Gauge* OwnGaugeOf(WorkClass work, env::Metrics& metrics) {
  const auto processes = [&metrics](const char* kind) {
    return &metrics.GetGauge("quorate_query_processes", "git processes that run for queries.",
                             {{"for", kind}});
  };
  const auto transfers = [&metrics](const char* operation) {
    return &metrics.GetGauge("quorate_lfs_transfers", "Running transfers of LFS files.",
                             {{"operation", operation}});
  };
  switch (work) {
    case WorkClass::kFetchProcess:
      return &metrics.GetGauge("quorate_git_children", "git processes running", {});
    case WorkClass::kFetchStream:
      return &metrics.GetGauge("quorate_fetch_streams",
                               "Large fetches that are being answered in process", {});
    case WorkClass::kPushProcess:
      return &metrics.GetGauge("quorate_git_indexers", "Places for indexing taken by large pushes.",
                               {});
    case WorkClass::kQueryProcess:
      return processes("queries");
    case WorkClass::kQuarantineProcess:
      return processes("quarantines");
    case WorkClass::kDownloadProcess:
      return processes("downloads");
    case WorkClass::kRemote:
      return processes("remotes");
    case WorkClass::kLfsUpload:
      return transfers("upload");
    case WorkClass::kLfsDownload:
      return transfers("download");
    default:
      return nullptr;
  }
}

void ReportCapacity(env::Metrics& metrics, const char* name, std::uint64_t capacity) {
  metrics
      .GetGauge("quorate_admission_limit", "Places or bytes that requests may hold.",
                {{"class", name}})
      .Set(static_cast<double>(capacity));
}

// Each step of nice divides the weight of a process by 1.25 (sched(7)). So all processes of a caller weigh about as much as one.
int NiceFor(std::uint64_t processes) {
  return static_cast<int>(std::log(static_cast<double>(processes)) / std::log(1.25));
}

// A slow client must not keep the high estimate of a download's process for long.
constexpr std::uint64_t kSettledDownloadBytes = 4 * kMebibyte;

// In the share of downloads, these have the reserve that pushes have in the memory.
constexpr std::uint64_t kSmallDownloadBytesMax = 256 << 10;

// One of the permits of a grant.
struct GrantPart {
  ConcurrencyLimiter& limiter;
  std::uint64_t amount;  // 0: the work needs none.
  bool is_push = false;
  std::optional<ConcurrencyLimiter::Permit> permit{};
};

}  // namespace

struct Admission::Class {
  Class(const ClassRow& its_row, const ConcurrencyLimiterOptions& options, const ServiceDeps& deps)
      : row(its_row),
        places(options, deps.clock,
               LimiterMetrics(deps.metrics, row.name, OwnGaugeOf(row.work, deps.metrics))) {}

  bool has_processes() const { return row.place >= PlaceKind::kProcess; }

  const ClassRow row;
  ConcurrencyLimiter places;
  env::ChildLimits limits;
};

std::string CallerAt(std::string_view address) {
  error_code malformed;
  const asio::ip::address_v6 parsed = asio::ip::make_address_v6(std::string(address), malformed);
  if (malformed || parsed.is_loopback()) {
    return std::string(address);
  }
  if (parsed.is_v4_mapped()) {
    return asio::ip::make_address_v4(asio::ip::v4_mapped, parsed).to_string();
  }
  asio::ip::address_v6::bytes_type bytes = parsed.to_bytes();
  std::fill(bytes.begin() + 8, bytes.end(), 0);
  return asio::ip::address_v6(bytes).to_string() + "/64";
}

Admission::Admission(const ServiceOptions& options, const ServiceDeps& deps)
    : memory_bytes_max_(options.request_bytes_max),
      memory_(std::make_shared<ConcurrencyLimiter>(
          ConcurrencyLimiterOptions{.capacity = memory_bytes_max_,
                                    .push_reserve = memory_bytes_max_ / 8,
                                    .refusal = Code::kResourceExhausted,
                                    .what = "requests that need memory (limits.memory_bytes)"},
          deps.clock, LimiterMetrics(deps.metrics, "memory"))),
      requests_(deps.clock, LimiterMetrics(deps.metrics, "request")) {
  ReportCapacity(deps.metrics, "memory", memory_bytes_max_);
  AddClasses(options, deps);
  const auto& of_downloads = classes_[static_cast<std::size_t>(WorkClass::kDownloadMemory)];
  const std::shared_ptr<ConcurrencyLimiter> downloads(of_downloads, &of_downloads->places);
  children_ =
      std::make_shared<ChildMemory>(memory_, downloads, deps.children, deps.timers, deps.cache);
  breaker_ = std::make_unique<DeadlockBreaker>(*memory_, *downloads, deps.clock, deps.metrics);
  const auto share = [&](const char* name, env::StrandPool& pool, std::size_t threads) {
    return std::make_shared<PoolShares>(pool, threads, deps.clock,
                                        LimiterMetrics(deps.metrics, name));
  };
  // Each share is smaller than its class of threads (docs/architecture.md).
  threads_ = {share("read_thread", deps.queries, options.processors),
              share("write_thread", deps.git, options.processors + 8),
              share("script_thread", deps.scripts != nullptr ? deps.scripts->pool() : deps.git, 14),
              share("command_thread", deps.commands, 20)};
}

Admission::~Admission() = default;

void Admission::AddClasses(const ServiceOptions& options, const ServiceDeps& deps) {
  constexpr std::uint64_t kQuerySecondsMax = 600;
  // Git starts a thread for each processor of the host, and the limit counts their unused stacks.
  const std::uint64_t stacks =
      static_cast<std::uint64_t>(::sysconf(_SC_NPROCESSORS_ONLN)) * 8 * kMebibyte;
  for (const ClassRow& row : ClassRows(options)) {
    QUORATE_CHECK(static_cast<std::size_t>(row.work) == classes_.size());
    const bool is_query = row.work == WorkClass::kQuery || row.work == WorkClass::kQueryMemory ||
                          row.work == WorkClass::kDownloadMemory;
    const ConcurrencyLimiterOptions places{
        .capacity = row.places,
        .push_reserve = row.work == WorkClass::kDownloadMemory ? row.places / 32 : 0,
        .waiting_max = options.children_waiting_max,
        .wait_max = row.wait_max,
        .refusal = is_query ? Code::kResourceExhausted : Code::kUnavailable,
        .what = row.what};
    classes_.push_back(std::make_shared<Class>(row, places, deps));
    classes_.back()->limits =
        row.place == PlaceKind::kQueryProcess
            ? env::ChildLimits{options.request_bytes_max + stacks, kQuerySecondsMax}
            : env::ChildLimits{options.process_bytes_max == 0 ? 0
                                                              : options.process_bytes_max + stacks};
    ReportCapacity(deps.metrics, row.name, row.places);
  }
}

Awaitable<Result<Admission::Grant>> Admission::Admit(WorkClass work, net::Client& client,
                                                     std::stop_token cancelled,
                                                     std::uint64_t bytes) {
  return Acquire(work, client, {.amount = bytes, .cancelled = std::move(cancelled)});
}

Awaitable<Result<Admission::Grant>> Admission::AdmitWithProgress(WorkClass work,
                                                                 net::Client& client,
                                                                 std::stop_token cancelled,
                                                                 OnWait on_wait) {
  return Acquire(work, client,
                 {.amount = 0, .cancelled = std::move(cancelled), .on_wait = std::move(on_wait)});
}

Awaitable<Result<Admission::Grant>> Admission::AdmitFor(WorkClass work, Source& source,
                                                        std::uint64_t bytes) {
  std::stop_source gone;
  const std::unique_ptr<net::GoneWatch> watch = source.WatchGone([&gone] { gone.request_stop(); });
  co_return co_await Admit(work, source.client(), gone.get_token(), bytes);
}

const ConcurrencyLimiter& Admission::QueryBottleneck() const {
  const ConcurrencyLimiter& places = ClassOf(WorkClass::kQueryMemory).places;
  return places.share_max() < memory_->share_max() ? places : *memory_;
}

Status Admission::CheckQueryFits(std::uint64_t held, std::uint64_t more) const {
  const ConcurrencyLimiter& limiter = QueryBottleneck();
  if (more <= limiter.share_max() && held + more <= limiter.growth_max()) {
    return Ok();
  }
  return Error(Code::kResourceExhausted,
               fmt::format("the query needs {}{} MiB of memory, and {} allows one {} MiB",
                           more > limiter.share_max() ? "" : "at least ", (held + more) / kMebibyte,
                           &limiter == memory_.get() ? "limits.memory_bytes" : "limits.children",
                           limiter.share_max() / kMebibyte));
}

Awaitable<Result<Admission::Grant>> Admission::Acquire(WorkClass work, net::Client& client,
                                                       Demand demand) {
  const env::StageTimer timer(client.times(), env::Stage::kAdmission);
  Class& its = ClassOf(work);
  const bool counts_bytes = its.row.place == PlaceKind::kByte;
  const std::uint64_t bytes =
      std::min({std::min(its.row.mebibytes * kMebibyte, memory_->reserve()) + demand.amount,
                memory_->share_max(),
                work == WorkClass::kBody ? its.places.share_max() : memory_bytes_max_});
  const bool settles = work == WorkClass::kDownloadProcess;
  const std::uint64_t settled = settles ? std::min(bytes, kSettledDownloadBytes) : bytes;
  GrantPart place{its.places, counts_bytes ? bytes : 1};
  place.is_push = work == WorkClass::kDownloadMemory && bytes <= kSmallDownloadBytesMax;
  ConcurrencyLimiter& downloads = ClassOf(WorkClass::kDownloadMemory).places;
  // An archive that has begun must not wait for slow downloads before each of its LFS files.
  const bool needs_share =
      settles || (work == WorkClass::kLfsDownload && !downloads.holdings().contains(&client));
  GrantPart share{downloads, needs_share ? bytes : 0};
  GrantPart memory{*memory_, bytes};
  // Commands must leave enough of the reserve for the processes that their pushes need next.
  memory.is_push = work == WorkClass::kPushProcess || work == WorkClass::kQuarantineProcess ||
                   (work == WorkClass::kPushCommands && bytes <= reserved_bytes() / 2);
  // The scarcer part comes first, so that a long queue holds nothing.
  std::array<GrantPart*, 3> parts = {&place, &share, &memory};
  if (work == WorkClass::kQueryMemory && &QueryBottleneck() == memory_.get()) {
    std::ranges::reverse(parts);
  }
  demand.is_for_buffer = counts_bytes;
  demand.wait_max = its.row.wait_max;
  demand.breaker = work == WorkClass::kQuery ? nullptr : breaker_.get();  // A query begins with it.
  for (GrantPart* const part : parts) {
    // Most amounts are estimates. Work that seems too large runs alone.
    demand.amount = std::min(part->amount, part->limiter.share_max());
    demand.is_push = part->is_push;
    if (demand.amount > 0) {
      Result<ConcurrencyLimiter::Permit> permit = co_await part->limiter.Acquire(client, demand);
      if (!permit) {
        co_return std::move(permit).error();
      }
      part->permit.emplace(*std::move(permit));
    }
  }
  QUORATE_CHECK(place.permit.has_value());
  Grant grant{.place = *std::move(place.permit),
              .memory = std::move(memory.permit),
              .download_share = std::move(share.permit),
              .limits = its.limits};
  if (its.has_processes()) {
    grant.watch =
        children_->Watch(*std::move(grant.memory), std::move(grant.download_share), bytes, settled);
    grant.memory.reset();
    grant.download_share.reset();
    grant.limits.nice = NiceFor(grant.place.caller_held());
  }
  co_return std::move(grant);
}

Result<RequestTable::Entry> Admission::Enter(net::Client& client, net::Origin origin,
                                             std::size_t capacity) {
  client.set_origin(std::move(origin));
  return requests_.Enter(client.origin(), capacity);
}

CallerPool Admission::Threads(ThreadsFor use, const net::Client& client) {
  return {*threads_[static_cast<std::size_t>(use)], client.origin().caller};
}

NodeUsage Admission::Describe() const {
  NodeUsage node = requests_.Describe();
  const auto add = [&node](const ConcurrencyLimiter& limiter, std::uint64_t Usage::*counted) {
    limiter.ForEach([&](const net::Origin& origin, std::uint64_t held) {
      for (Usage* const usage :
           {&node.callers[origin.caller], &node.repositories[origin.repository]}) {
        if (held == 0) {
          ++usage->waiting;
        } else if (counted != nullptr) {
          usage->*counted += held;
        }
      }
    });
  };
  add(*memory_, &Usage::memory_bytes);
  for (const std::shared_ptr<Class>& its : classes_) {
    add(its->places, its->has_processes() ? &Usage::processes : nullptr);
  }
  node.repositories.erase("");
  node.memory_bytes = memory_->used();
  node.memory_bytes_max = memory_bytes_max_;
  return node;
}

}  // namespace quorate::service
