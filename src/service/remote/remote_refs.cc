#include "service/remote/remote_refs.h"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "git/object/parsed_object.h"

namespace quorate::service {
namespace {

// Takes the lines "ID TAB NAME" and "ref: TARGET TAB NAME" of `git ls-remote`.
query::Sink RemoteRefCollector(RemoteRefs& refs) {
  constexpr std::size_t kBytesMax = 256 << 20;
  constexpr std::size_t kBytesPerRef = 128;
  return query::RecordSplitter(
      '\n', [&refs, bytes = std::size_t{0}](std::string_view line) mutable -> Status {
        bytes += kBytesPerRef + line.size();
        std::string_view value = TakeLine(line, '\t');
        RemoteRef& ref = refs[std::string(line)];
        std::string& field = git::TakePrefix(value, "ref: ") ? ref.target : ref.id;
        field = value;
        return bytes > kBytesMax
                   ? Error(Code::kResourceExhausted, "the remote has too many references")
                   : Ok();
      });
}

ScratchRepository::Job AskForRemoteHead() {
  return {.arguments = {"ls-remote", "--symref", "origin", "HEAD"}};
}

// Git reads a web page without a line end as the empty list of its dumb protocol. Only a Git server sends packets, and
// Git writes the trace only if it gets some.
class PacketTrace {
 public:
  PacketTrace(ScratchRepository& scratch, ScratchRepository::Job& job)
      : files_(scratch.worker().services().deps.files), path_(scratch.PathOf("packets")) {
    job.environment.push_back("GIT_TRACE_PACKET=" + path_);
  }

  // Call this after the job. Removes the trace, and returns whether it had a packet.
  Result<bool> TakeHasPackets() {
    const bool has_packets = files_.Exists(path_) && QUORATE_TRY(files_.FileSize(path_)) > 0;
    QUORATE_TRY(files_.RemoveAll(path_));
    return has_packets;
  }

 private:
  env::FileSystem& files_;
  const std::string path_;
};

constexpr const char* kPageRefusal =
    "the URL is not a Git repository: the server answers with a web page, such as one for signing "
    "in; check the URL and the credential";

// Returns whether the remote has sent packets.
Result<bool> ListWithTrace(ScratchRepository& scratch, ScratchRepository::Job job,
                           RemoteRefs& refs) {
  PacketTrace trace(scratch, job);
  QUORATE_TRY(scratch.Run(job, RemoteRefCollector(refs)));
  return trace.TakeHasPackets();
}

bool UsesHttp(const ScratchRepository& scratch) {
  return scratch.access().scheme.starts_with("http");
}

}  // namespace

Result<RemoteRefs> ListRemoteBranchesAndTags(ScratchRepository& scratch) {
  RemoteRefs refs;
  QUORATE_TRY(
      scratch.Run({.arguments = {"ls-remote", "--symref", "--refs", "--heads", "--tags", "origin"}},
                  RemoteRefCollector(refs)));
  return refs;
}

Result<RemoteRefs> ListRemoteRefs(ScratchRepository& scratch,
                                  const std::vector<std::string>& patterns) {
  ScratchRepository::Job job{.arguments = {"ls-remote", "--symref", "origin"}};
  job.arguments.insert(job.arguments.end(), patterns.begin(), patterns.end());
  RemoteRefs refs;
  QUORATE_TRY(scratch.Run(job, RemoteRefCollector(refs)));
  if (refs.empty() && UsesHttp(scratch)) {
    const bool has_packets = QUORATE_TRY(ListWithTrace(scratch, job, refs));
    if (!has_packets && refs.empty()) {
      return Error(Code::kUnavailable, kPageRefusal);
    }
  }
  std::erase_if(refs, [](const auto& ref) { return ref.first.ends_with("^{}"); });
  return refs;
}

Result<query::GitOutcome> TryDownload(ScratchRepository& scratch, ScratchRepository::Job job) {
  if (!UsesHttp(scratch)) {
    return scratch.Try(job);
  }
  PacketTrace trace(scratch, job);
  query::GitOutcome outcome = QUORATE_TRY(scratch.Try(job));
  if (QUORATE_TRY(trace.TakeHasPackets()) || outcome.status != 0) {
    return outcome;
  }
  // Only a repository behind the dumb protocol has references and sends no packets. The page may be gone by now.
  RemoteRefs refs;
  const bool has_packets =
      QUORATE_TRY(ListWithTrace(scratch, {.arguments = {"ls-remote", "origin"}}, refs));
  if (has_packets || refs.empty()) {
    // GitLab would take kUnavailable for a failure of this node.
    return Error(Code::kInternal, kPageRefusal);
  }
  return outcome;
}

Result<std::optional<std::string>> FindRemoteBranch(Worker& worker, const Remote& remote) {
  const auto scratch = QUORATE_TRY(ScratchRepository::Open(worker, {.remote = &remote}));
  RemoteRefs refs;
  QUORATE_TRY(scratch->Run(AskForRemoteHead(), RemoteRefCollector(refs)));
  RemoteRef& head = refs["HEAD"];
  if (head.target.empty() && !head.id.empty()) {  // An old server does not name the branch.
    for (const auto& [name, ref] : QUORATE_TRY(ListRemoteBranchesAndTags(*scratch))) {
      if (head.target.empty() && ref.id == head.id) {
        head.target = name;
      }
    }
  }
  std::string_view branch = head.target;
  return git::TakePrefix(branch, "refs/heads/") ? std::optional<std::string>(branch) : std::nullopt;
}

Result<bool> HasRemoteHead(Worker& worker, const Remote& remote) {
  if (!AccessOf(remote)) {
    return false;
  }
  const auto scratch = QUORATE_TRY(ScratchRepository::Open(worker, {.remote = &remote}));
  RemoteRefs refs;
  return QUORATE_TRY(scratch->Try(AskForRemoteHead(), RemoteRefCollector(refs))).status == 0 &&
         refs.contains("HEAD");
}

}  // namespace quorate::service
