// ServiceLayer owns what the pushes, fetches and commands of all protocols share: caches, limits on
// child processes, and metrics. Each protocol's server gets the same one.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "archive/format/archive_files.h"
#include "base/result.h"
#include "cluster/node.h"
#include "env/child.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/strand.h"

namespace quorate::hooks {
class Scripts;
}
namespace quorate::offload {
class LfsBucket;
}
namespace quorate::oidc {
class Issuers;
class Provider;
}  // namespace quorate::oidc

namespace quorate::service {

struct Services;

struct ServiceOptions {
  // The clients that are served, with all rights, until there is a user. The admin socket always is.
  enum class Guests : std::uint8_t { kAll, kOfThisMachine, kNone };
  Guests guests = Guests::kAll;
  bool create_on_push = false;
  std::chrono::seconds session_lifetime = std::chrono::days(14);  // After a sign-in with a token.
  // The most that is read of the pack of a refused push, so that its client gets the reason.
  std::uint64_t refused_pack_bytes_max = 64 << 20;

  std::size_t ref_cache_bytes_max = 64 << 20;
  std::size_t views_max = 256;
  // The files of the pack cache (fetch/pack_cache.h). 0 switches it off.
  std::uint64_t pack_cache_bytes_max = 0;
  std::uint64_t pack_cache_answer_bytes_max = 1 << 30;  // Longer answers are not kept.
  std::chrono::milliseconds pack_cache_age_max{300'000};
  // admission/admission.cc has the table of limits.
  std::size_t processors = 2;
  std::uint64_t request_bytes_max = 4ULL << 30;  // The memory of all requests and their processes.
  std::uint64_t process_bytes_max = 0;           // That of one process. 0: no limit.
  std::size_t children_max = 16;
  std::size_t children_waiting_max = 4096;        // Requests that wait for a process; beyond: 503.
  std::chrono::milliseconds child_wait{600'000};  // The longest such wait; then 503.
  // A fetch that reads more objects than this runs `git upload-pack`. 0: every fetch does.
  std::uint32_t in_process_fetch_objects_max = 4'000'000'000;
  std::size_t lfs_transfers_max =
      128;  // Uploads of LFS files at the same time, and as many downloads.
  std::uint64_t lfs_file_bytes_max = 64ULL << 30;
  std::size_t pack_threads = 1;                                // For one `git pack-objects`.
  std::string path_variable = "/usr/local/bin:/usr/bin:/bin";  // PATH of child processes.

  archive::ArchivePlace archive;           // Without a target there is none.
  std::chrono::seconds archive_keep{0};    // 0: nothing expires.
  std::vector<std::string> webhook_hosts;  // hooks::AllowedHosts

  std::string views_directory;  // Absolute; emptied at start. Also holds the pack cache.
};

// All outlive the layer.
struct ServiceDeps {
  cluster::Node& node;
  env::StrandPool& git;       // For pushes and fetches; may block.
  env::StrandPool& cache;     // For the files of the pack cache; may block.
  env::StrandPool& commands;  // For commands, which block while they wait for other nodes.
  env::Timers& timers;
  env::ChildLauncher& children;
  env::FileSystem& files;
  const env::Clock& clock;
  env::Logger& logger;
  env::Metrics& metrics;
  hooks::Scripts* scripts = nullptr;  // Null: pushes run none.
  oidc::Issuers* issuers = nullptr;   // Null: identity tokens of other systems do not count.
  env::StrandPool& queries = git;     // Its tasks wait for the disk, but for no process or node.
  env::StrandPool& lfs_bytes = git;   // Hashes, writes and reads LFS files.
  env::StrandPool& lfs_hashes = git;  // Hashes whole LFS files for downloads.
  env::StrandPool& lfs_waits = commands;  // For transfers of LFS files that wait for other nodes.
  oidc::Provider* provider = nullptr;     // Null: people sign in with tokens only.
  offload::LfsBucket* lfs_bucket = nullptr;  // Null: no LFS file is in a bucket.
};

// Safe from any thread. Destroy it after the last request has ended, and before its pools stop.
class ServiceLayer {
 public:
  // Errors are those of env::FileSystem for the directory of views. Blocks.
  static Result<std::unique_ptr<ServiceLayer>> Open(ServiceOptions options,
                                                    const ServiceDeps& deps);
  ~ServiceLayer();

  ServiceLayer(const ServiceLayer&) = delete;
  ServiceLayer& operator=(const ServiceLayer&) = delete;

  const Services& services() const;
  // Jobs, and requests that wait for changes, end soon.
  void BeginStop();
  // Downloads that wait for the hash or the repair of an LFS file fail soon.
  void GiveUp();

 private:
  struct Parts;
  explicit ServiceLayer(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::service
