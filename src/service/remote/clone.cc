#include "service/remote/clone.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "git/pack/bundle_header.h"
#include "service/authorize.h"
#include "service/import/create_filled.h"
#include "service/import/import_pack.h"
#include "service/remote/remote_refs.h"
#include "service/remote/scratch_repository.h"
#include "service/remote/scratch_results.h"

namespace quorate::service {
namespace {

constexpr std::string_view kCloned = "cloned.git";

Status CheckMayClone(Worker& worker, const RequestContext& context, const std::string& name) {
  const cluster::Metadata& metadata = worker.services().deps.node.metadata();
  QUORATE_TRY(Authorize(metadata.access, context, Action::kCreate, name));
  QUORATE_TRY(worker.CurrentSnapshot(metadata.meta));
  return metadata.catalog.Knows(name) ? Error(Code::kAlreadyExists, "repository exists already")
                                      : Ok();
}

Result<cluster::CreateRepositoryOptions> DescribeClone(ScratchRepository& scratch,
                                                       const std::string& name) {
  std::string lines;
  const query::Sink collect = [&lines](std::string_view bytes) {
    lines += bytes;
    return Ok();
  };
  QUORATE_TRY(scratch.Run(
      {.repository = kCloned, .arguments = {"rev-parse", "--show-object-format"}}, collect));
  // It prints nothing if HEAD is detached.
  QUORATE_TRY(
      scratch.Run({.repository = kCloned, .arguments = {"branch", "--show-current"}}, collect));
  std::string_view rest = lines;
  cluster::CreateRepositoryOptions options{
      .name = name,
      .format = TakeLine(rest) == "sha256" ? git::ObjectFormat::kSha256 : git::ObjectFormat::kSha1};
  if (!rest.empty()) {
    options.default_branch = fmt::format("refs/heads/{}", TakeLine(rest));
  }
  return options;
}

// Appends the next bytes of a bundle to `begun`.
Status ReadMoreOfHeader(const ReadMore& read, std::string& begun) {
  const std::string_view piece = QUORATE_TRY(read());
  begun += piece;
  return piece.empty() ? Error(Code::kInvalidArgument, "the bundle ends within its header") : Ok();
}

Result<git::ObjectFormat> FormatOfBundle(const ReadMore& read, std::string& begun) {
  constexpr std::string_view kOfSha256 = "# v3 git bundle\n@object-format=sha256\n";
  while (begun.size() < kOfSha256.size()) {
    QUORATE_TRY(ReadMoreOfHeader(read, begun));
  }
  return begun.starts_with(kOfSha256) ? git::ObjectFormat::kSha256 : git::ObjectFormat::kSha1;
}

// Reads the header. A detached HEAD, which Git clones, leaves the default in place.
Result<bool> HasBranchAtHead(git::ObjectFormat format, const ReadMore& read, std::string& begun) {
  git::BundleHeaderParser parser(format);
  for (std::size_t parsed = 0; !parser.complete(); parsed = begun.size()) {
    QUORATE_TRY(parsed > 0 ? ReadMoreOfHeader(read, begun) : Ok());
    std::string_view piece = std::string_view(begun).substr(parsed);
    QUORATE_TRY(parser.Feed(piece));
  }
  const auto& refs = parser.header().refs;
  const auto head = std::ranges::find_if(refs, [](const auto& ref) { return ref.first == "HEAD"; });
  return head != refs.end() && std::ranges::any_of(refs, [&head](const auto& ref) {
           return ref.first.starts_with("refs/heads/") && ref.second == head->second;
         });
}

}  // namespace

Status CloneRemote(Worker& worker, const RequestContext& context, const std::string& name,
                   const Remote& remote, bool all_refs) {
  QUORATE_TRY(CheckMayClone(worker, context, name));
  const auto scratch =
      QUORATE_TRY(ScratchRepository::Open(worker, {.remote = &remote, .makes_objects = true}));
  const ScratchRepository::Job job{
      .arguments = {"clone", "--quiet", "--template=", "--reject-shallow", "--no-local",
                    all_refs ? "--mirror" : "--bare", "--", scratch->url(), std::string(kCloned)}};
  const query::GitOutcome outcome = QUORATE_TRY(TryDownload(*scratch, job));
  if (outcome.status != 0) {
    return ScratchRepository::FailureOf(job, outcome);
  }
  const cluster::CreateRepositoryOptions options = QUORATE_TRY(DescribeClone(*scratch, name));
  const ScratchResults results =
      QUORATE_TRY(ScratchResults::Find(*scratch, kCloned, options.format, nullptr));
  const auto send = [&results](const query::Sink& pack) { return results.SendPack(pack); };
  const auto plan = [&results](query::Repo& /*repo*/) -> Result<RefPlan> {
    return RefPlan{.moves = results.moves()};
  };
  return CreateFilled(worker, context, options, [&](const RepositoryHandle& repository) {
    return results.moves().empty() ? Ok() : ImportPack(worker, context, repository, send, plan);
  });
}

Status CloneBundle(Worker& worker, const RequestContext& context, const std::string& name,
                   const ReadMore& read) {
  QUORATE_TRY(CheckMayClone(worker, context, name));
  std::string begun;
  const git::ObjectFormat format = QUORATE_TRY(FormatOfBundle(read, begun));
  const bool moves_head = QUORATE_TRY(HasBranchAtHead(format, read, begun));
  bool is_first = true;
  const ReadMore read_again = [&]() -> Result<std::string_view> {
    return std::exchange(is_first, false) ? std::string_view(begun) : read();
  };
  return CreateFilled(worker, context, {.name = name, .format = format},
                      [&](const RepositoryHandle& repository) {
                        return ImportBundle(worker, context, repository, read_again, moves_head);
                      });
}

}  // namespace quorate::service
