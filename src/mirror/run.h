// Run has the steps that a pull and a push share. It belongs to one thread, and its calls block.
// A run holds no snapshot while it waits for the other server, because every purge on the node would wait too.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "access/mirrors.h"
#include "base/result.h"
#include "mirror/calls.h"
#include "mirror/host_rule.h"
#include "mirror/missing_files.h"
#include "mirror/push_plan.h"
#include "mirror/status.h"
#include "service/read/worker.h"
#include "service/read_repository.h"
#include "service/remote/remote_refs.h"
#include "service/remote/scratch_repository.h"
#include "service/request_context.h"
#include "txn/lfs_records.h"

namespace quorate::mirror {

// The mirrored references of the other server.
struct Listing {
  RefValues refs{};
  std::string head{};              // Empty unless HEAD names one of them.
  service::RemoteRefs symbolic{};  // At a target. `refs` lacks them.
};

// "refs/heads/a, refs/heads/b, refs/heads/c and 5 more"
std::string NameSome(const std::vector<std::string>& names, std::size_t shown_max = 3);
// The same for references that `--force` deletes, of which it shows more.
std::string NameDeleted(const std::vector<std::string>& names);

Result<std::optional<txn::LfsFile>> FindStoredLfsFile(cluster::Repository& repository,
                                                      const Sha256Digest& id);

// Names the patterns that match none of `refs`, or returns nothing.
std::string WarnOfUnmatched(const access::Mirror& mirror, const RefValues& refs);

class Run {
 public:
  // All references outlive it.
  Run(service::Worker& worker, const HostOptions& hosts, const access::Mirror& mirror,
      const Order& order, const RunStatus& before);

  service::Worker& worker() { return worker_; }
  cluster::Node& node() { return worker_.services().deps.node; }
  const access::Mirror& mirror() const { return mirror_; }
  const service::RequestContext& context() const { return context_; }
  const HostRule& hosts() const { return hosts_; }
  const service::Remote& remote() const { return route_.remote; }
  bool is_manual() const { return order_.ticket != 0; }
  bool is_forced() const { return order_.force; }

  std::string repository_name() {
    return node().catalog().FindName(order_.repository).value_or("");
  }

  // The first step. It follows a redirect that only adds ".git", and later steps use that URL.
  Result<Listing> ListRemote();
  // Git does not report where a redirect leads, and with GnuTLS not why it refuses a certificate. This asks the other server again.
  Error Diagnose(const Error& failure);
  // What this node has applied. It wakes no group. Fails if only the open repository can tell.
  Result<service::RepositoryView> ReadStored();
  // The mirrored references of the repository. A push leaves out the hidden ones.
  Result<RefValues> ListOwn(const service::RepositoryView& view) const;

  // Reads the record for the next four functions.
  Status RecallMissing(const service::RepositoryView& view);
  const MissingFiles& missing() const { return missing_; }
  // Whether the run searches the whole history for LFS files.
  bool searches_all() const { return is_manual() || is_retry_due_; }
  // The outcome of a run that has nothing to do.
  Outcome Unchanged(const service::RepositoryView& view) const;
  // If neither side has changed since a run that left references out, returns its outcome. Otherwise `left_out` is empty.
  Outcome Repeat(const Listing& theirs, const service::RepositoryView& view) const;
  std::string BasisOf(const Listing& theirs, const service::RepositoryView& view) const;

  Result<service::RepositoryHandle> OpenRepository();
  Result<service::RepositoryView> ReadCurrent(cluster::Repository& repository);
  // An error of `check` ends a running process.
  Result<std::unique_ptr<service::ScratchRepository>> OpenScratch(
      cluster::Repository& repository, service::RemoteAccess::Config config = {},
      std::function<Status()> check = {});
  // Before references move. kNotFound: a `mirror remove` or `mirror set` has returned by now.
  Status CheckStillWanted();

  // A transfer must not send or keep what a purge removes. So it ends if the repository loses objects after the entry
  // `read`, or the LFS file that is being sent.
  void WatchObjects(service::RepositoryHandle repository, Lsn read);
  void WatchLfsFile(const std::optional<Sha256Digest>& id) { watched_file_ = id; }
  Status CheckNothingRemoved() const;

 private:
  Result<service::RemoteRefs> AskForRefs();
  Result<http_client::Response> Probe();
  Result<bool> MayCreateTarget();
  Result<std::unique_ptr<service::ScratchRepository>> Connect(service::ScratchOptions options,
                                                              int silent_seconds);

  service::Worker& worker_;
  const access::Mirror& mirror_;
  const Order& order_;
  const RunStatus& before_;
  const HostRule hosts_;
  const service::RequestContext context_;
  HostRule::GitRoute route_{};
  bool has_listed_ = false;
  MissingFiles missing_{};
  bool is_retry_due_ = false;
  service::RepositoryHandle watched_{};
  Lsn watched_after_{};
  std::optional<Sha256Digest> watched_file_{};
};

}  // namespace quorate::mirror
