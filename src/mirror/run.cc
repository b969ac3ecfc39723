#include "mirror/run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "access/prefix_rules.h"
#include "base/digest.h"
#include "cluster/common/replica_holds.h"
#include "env/wait.h"
#include "git/complaints.h"
#include "mirror/leases.h"
#include "mirror/records.h"
#include "mirror/remedies.h"
#include "service/repository_settings.h"
#include "txn/blocking.h"
#include "txn/git_view.h"

namespace quorate::mirror {

std::string NameSome(const std::vector<std::string>& names, std::size_t shown_max) {
  const std::size_t shown = std::min(names.size(), shown_max);
  const std::string first = fmt::format("{}", fmt::join(std::span(names).first(shown), ", "));
  return shown == names.size() ? first : fmt::format("{} and {} more", first, names.size() - shown);
}

std::string NameDeleted(const std::vector<std::string>& names) {
  constexpr std::size_t kShownMax = 20;
  return NameSome(names, kShownMax);
}

Result<std::optional<txn::LfsFile>> FindStoredLfsFile(cluster::Repository& repository,
                                                      const Sha256Digest& id) {
  const txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  return txn::FindLfsFile(snapshot, id);
}

// The default patterns have no typing error, and many repositories have no tag.
std::string WarnOfUnmatched(const access::Mirror& mirror, const RefValues& refs) {
  std::vector<std::string> unmatched;
  for (const std::string& pattern : mirror.refs) {
    const access::Mirror alone{.refs = {pattern}};
    if (pattern != "refs/heads/*" && pattern != "refs/tags/*" &&
        std::ranges::none_of(refs, [&alone](const auto& ref) { return alone.Covers(ref.first); })) {
      unmatched.push_back(pattern);
    }
  }
  return unmatched.empty() ? "" : "no reference matches " + NameSome(unmatched);
}

Run::Run(service::Worker& worker, const HostOptions& hosts, const access::Mirror& mirror,
         const Order& order, const RunStatus& before)
    : worker_(worker),
      mirror_(mirror),
      order_(order),
      before_(before),
      hosts_(hosts, worker.services().deps.node.access(), mirror),
      context_{.caller = {.unrestricted = true}, .actor = "mirror/" + mirror.name} {
}

Result<std::unique_ptr<service::ScratchRepository>> Run::Connect(service::ScratchOptions options,
                                                                 int silent_seconds) {
  options.remote = &route_.remote;
  options.config.emplace_back("http.proxy", route_.proxy);
  options.config.emplace_back("http.lowSpeedLimit", "1");
  options.config.emplace_back("http.lowSpeedTime", std::to_string(silent_seconds));
  return service::ScratchRepository::Open(worker_, options);
}

Result<service::RemoteRefs> Run::AskForRefs() {
  const auto scratch =
      QUORATE_TRY(Connect({.time_max = std::chrono::minutes(2)}, /*silent_seconds=*/30));
  std::vector<std::string> patterns = mirror_.refs;
  patterns.emplace_back("HEAD");
  return service::ListRemoteRefs(*scratch, patterns);
}

// Repeats the first request of the Git process that has failed. The credential goes only where Git has sent it.
Result<http_client::Response> Run::Probe() {
  const service::RemoteAccess access = QUORATE_TRY(service::AccessOf(route_.remote));
  http_client::ClientOptions options = QUORATE_TRY(hosts_.ForRequests(access.endpoint));
  options.timeout = std::chrono::seconds(30);
  options.drop_body = true;
  http_client::Request request{
      .url = fmt::format("{}/info/refs?service=git-{}-pack",
                         access.url.substr(0, access.url.find_last_not_of('/') + 1),
                         has_listed_ && mirror_.pushes ? "receive" : "upload"),
      // Some servers answer Git differently from a browser.
      .headers = {"User-Agent: git/quorate", "Git-Protocol: version=2"},
      .cancelled = [this] { return worker_.cancelled().stop_requested(); }};
  if (!route_.remote.authorization.empty()) {
    request.headers.push_back("Authorization: " + route_.remote.authorization);
  }
  return http_client::HttpClient(std::move(options)).Send(request);
}

Error Run::Diagnose(const Error& failure) {
  // The message has the URL, whose words can look like those of a refused certificate.
  if (git::Complains(failure.message(), git::Complaint::kRedirected)) {
    if (const Result<http_client::Response> answer = Probe(); answer && answer->status / 100 == 3) {
      return {Code::kUnavailable, DescribeRedirect(answer->status, answer->location, mirror_)};
    }
  } else if (git::Complains(failure.message(), git::Complaint::kCertificateRefused)) {
    const Result<http_client::Response> answer = Probe();
    return answer ? failure : answer.error();
  }
  return failure;
}

Result<Listing> Run::ListRemote() {
  route_ = QUORATE_TRY(hosts_.ForGit(before_.failures));
  Result<service::RemoteRefs> listed = AskForRefs();
  if (!listed && git::Complains(listed.error().message(), git::Complaint::kRedirected)) {
    const Result<http_client::Response> answer = Probe();
    if (std::string url = answer ? UrlToFollow(mirror_.url, answer->location) : ""; !url.empty()) {
      route_.remote.url = std::move(url);
      listed = AskForRefs();
    }
  }
  has_listed_ = listed || service::IsRemoteMissing(listed.error());
  Listing listing;
  if (!listed && service::IsRemoteMissing(listed.error()) && QUORATE_TRY(MayCreateTarget())) {
    return listing;
  }
  for (const auto& [name, ref] : QUORATE_TRY(std::move(listed))) {
    if (name == "HEAD") {
      listing.head = ref.target;
    } else if (mirror_.Covers(name) && (ref.target.empty() || !mirror_.pushes)) {
      listing.refs.emplace(name, ref.id);
    } else if (mirror_.Covers(name)) {
      listing.symbolic.emplace(name, ref);
    }
  }
  if (!listing.refs.contains(listing.head)) {
    listing.head.clear();
  }
  return listing;
}

// Some servers create a repository for its first push. Only a person brings back a target that was deleted.
Result<bool> Run::MayCreateTarget() {
  if (!mirror_.pushes) {
    return false;
  }
  const service::RepositoryHandle repository = QUORATE_TRY(OpenRepository());
  const service::RepositoryView view = QUORATE_TRY(ReadCurrent(*repository));
  return !QUORATE_TRY(ListOwn(view)).empty() &&
         (is_manual() || QUORATE_TRY(ReadLeases(view.snapshot, mirror_.id)).empty());
}

Result<service::RepositoryView> Run::ReadStored() {
  cluster::StoredRepository stored =
      QUORATE_TRY(node().repositories().ReadStored(order_.repository));
  std::optional<txn::RepositoryInfo> info = QUORATE_TRY(stored.snapshot.FindRepository(stored.id));
  if (!info || stored.has_unapplied) {
    return Error(Code::kUnavailable, "the replica is not current");
  }
  return service::RepositoryView{.snapshot = std::move(stored.snapshot), .info = *std::move(info)};
}

Result<RefValues> Run::ListOwn(const service::RepositoryView& view) const {
  const git::SharedSettings settings = QUORATE_TRY(service::ReadSettings(view));
  RefValues refs;
  const auto add = [&](const git::AdvertisedRef& ref) {
    if (!ref.id.IsZero() && mirror_.Covers(ref.name)) {
      refs.emplace(ref.name, ref.id.ToHex());
    }
    return Ok();
  };
  QUORATE_TRY(txn::ShowRefs(view.snapshot, view.info, {.prefix = "refs/"},
                            mirror_.pushes ? settings->hidden_from_fetches : git::HiddenRefs(),
                            add));
  return refs;
}

Status Run::RecallMissing(const service::RepositoryView& view) {
  missing_ = QUORATE_TRY(ReadMissingFiles(view.snapshot, mirror_.id));
  is_retry_due_ = IsRetryDue(mirror_, missing_, before_, node().wall_clock().NowSeconds());
  return Ok();
}

Outcome Run::Unchanged(const service::RepositoryView& view) const {
  return {.warning = WarnOfMissing(mirror_, missing_), .ref_version = view.info.ref_version};
}

Outcome Run::Repeat(const Listing& theirs, const service::RepositoryView& view) const {
  Outcome outcome = Unchanged(view);
  if (!before_.outcome.basis.empty() && before_.outcome.basis == BasisOf(theirs, view)) {
    outcome.left_out = before_.outcome.left_out;
    outcome.basis = before_.outcome.basis;
  }
  return outcome;
}

std::string Run::BasisOf(const Listing& theirs, const service::RepositoryView& view) const {
  Sha256Hasher hasher;
  hasher.Update(fmt::format("{} {}\n", mirror_.added_by, fmt::join(mirror_.refs, " ")));
  hasher.Update(fmt::format("{} {}\n", view.info.ref_version.value, theirs.head));
  cluster::Node& here = worker_.services().deps.node;
  for (const auto& rules :
       here.access().RulesOf(here.catalog().FindName(order_.repository).value_or(""))) {
    for (const git::ConfigEntry& variable : rules->variables()) {
      hasher.Update(fmt::format("{} {}\n", variable.name, fmt::join(variable.values, " ")));
    }
  }
  for (const auto& [name, id] : theirs.refs) {
    hasher.Update(fmt::format("{} {}\n", id, name));
  }
  return std::string(hasher.Finish().view());
}

Result<service::RepositoryHandle> Run::OpenRepository() {
  const std::string name = repository_name();
  const auto find = [&](cluster::FindDone done) {
    node().repositories().Find(name, std::move(done));
  };
  service::RepositoryHandle repository =
      QUORATE_TRY(env::Await<Result<service::RepositoryHandle>>(
                      {.cancelled = env::OnStop(worker_.cancelled())}, find)
                      .value_or(Error(Code::kCancelled, "the run was cancelled")));
  if (repository->partition() != order_.repository) {
    return Error(Code::kUnavailable, "the name has gone to another repository");
  }
  return cluster::HoldReplica(std::move(repository));
}

Result<service::RepositoryView> Run::ReadCurrent(cluster::Repository& repository) {
  return service::ViewOf(
      repository, QUORATE_TRY(txn::AwaitSnapshot(repository.transactions(), worker_.cancelled())));
}

Result<std::unique_ptr<service::ScratchRepository>> Run::OpenScratch(
    cluster::Repository& repository, service::RemoteAccess::Config config,
    std::function<Status()> check) {
  const auto check_all = [this, check = std::move(check)]() -> Status {
    QUORATE_TRY(CheckNothingRemoved());
    return check ? check() : Ok();
  };
  return Connect({.closing = repository.closing(),
                  .time_max = std::chrono::hours(6),
                  .makes_objects = !mirror_.pushes,
                  .config = std::move(config),
                  .check = check_all},
                 /*silent_seconds=*/300);
}

Status Run::CheckStillWanted() {
  QUORATE_TRY(txn::AwaitSnapshot(node().meta(), worker_.cancelled()));
  return IsInForce(node().metadata(), order_.repository, mirror_)
             ? Ok()
             : Error(Code::kNotFound, "the mirror was changed or removed");
}

void Run::WatchObjects(service::RepositoryHandle repository, Lsn read) {
  watched_ = std::move(repository);
  watched_after_ = read;
}

Status Run::CheckNothingRemoved() const {
  if (watched_ == nullptr) {
    return Ok();
  }
  if (watched_file_ && !QUORATE_TRY(FindStoredLfsFile(*watched_, *watched_file_))) {
    return Error(Code::kConflict, "the file was removed during the run");
  }
  return watched_->objects().newest_drop() > watched_after_
             ? Error(Code::kConflict, "objects were removed during the run")
             : Ok();
}

}  // namespace quorate::mirror
