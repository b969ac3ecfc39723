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
        std::string_view value = query::TakeLine(line, '\t');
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
Status ListAgainUnlessPage(ScratchRepository& scratch, ScratchRepository::Job job,
                           RemoteRefs& refs) {
  const std::string trace = scratch.PathOf("packets");
  QUORATE_TRY(scratch.WriteFile("packets", ""));
  job.environment.push_back("GIT_TRACE_PACKET=" + trace);
  QUORATE_TRY(scratch.Run(job, RemoteRefCollector(refs)));
  if (refs.empty() && QUORATE_TRY(scratch.worker().services().deps.files.FileSize(trace)) == 0) {
    return Error(Code::kUnavailable,
                 "the URL is not a Git repository: the server answers with a web page, such as "
                 "one for signing in; check the URL and the credential");
  }
  return Ok();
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
  if (refs.empty() && scratch.access().scheme.starts_with("http")) {
    QUORATE_TRY(ListAgainUnlessPage(scratch, job, refs));
  }
  std::erase_if(refs, [](const auto& ref) { return ref.first.ends_with("^{}"); });
  return refs;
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
