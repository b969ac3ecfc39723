#include "mirror/commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "access/ownership.h"
#include "base/field_error.h"
#include "cluster/rpc/wait_until_current.h"
#include "env/wait.h"
#include "mirror/calls.h"
#include "mirror/host_rule.h"
#include "mirror/leases.h"
#include "mirror/lost_owners.h"
#include "mirror/missing_files.h"
#include "mirror/own_refs.h"
#include "mirror/records.h"
#include "mirror/schedule.h"
#include "service/commands/change_access.h"
#include "txn/blocking.h"

namespace quorate::mirror {
namespace {

using service::Action;

Description DescriptionOf(std::string repository, access::Mirror mirror, RunStatus status = {}) {
  mirror.credential.clear();
  return {.repository = std::move(repository),
          .mirror = std::move(mirror),
          .status = std::move(status)};
}

Status AuthorizeSubject(const Subject& subject, Action action) {
  return service::Authorize(subject.services.deps.node.access(), subject.context, action,
                            subject.repository.name());
}

Status ChangeMirrors(const Subject& subject, Action action, const std::string& what,
                     const std::function<Status(access::AccessChanges&)>& make) {
  const std::string& repository = subject.repository.name();
  const service::AccessChange change{
      .action = action, .scope = repository, .what = what + " of " + repository};
  QUORATE_TRY(service::ChangeAccess(subject.services, subject.context, change, make));
  return Ok();
}

Result<access::Mirror> FindNamed(const Subject& subject, const std::string& name) {
  const cluster::Metadata& metadata = subject.services.deps.node.metadata();
  QUORATE_TRY(AuthorizeSubject(subject, Action::kManageMirrors));
  QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
  const auto mirrors = metadata.access.MirrorsOf(subject.repository.name());
  const auto found =
      std::ranges::find(*mirrors, QUORATE_TRY(access::ParseName(name)), &access::Mirror::name);
  if (found == mirrors->end()) {
    return Error(Code::kNotFound,
                 fmt::format("{} has no mirror {}", subject.repository.name(), name));
  }
  return *found;
}

Status CheckMayHaveMirror(const access::AccessTable& table, const std::string& repository) {
  constexpr std::size_t kMirrorsMax = 10'000;
  if (table.IsInStorage(repository)) {
    return Error(Code::kInvalidArgument,
                 repository + " belongs to GitLab; set up its mirrors there");
  }
  std::size_t count = 0;
  for (const auto& [name, mirrors] : table.Mirrors()) {
    count += mirrors->size();
  }
  if (count >= kMirrorsMax) {
    return Error(Code::kResourceExhausted,
                 fmt::format("a server has at most {} mirrors", kMirrorsMax));
  }
  return Ok();
}

// The caller has chosen the URL, so the mirror gets its name and its right to call hosts.
Status ClaimUrl(const Subject& subject, access::Mirror& mirror) {
  const hooks::AllowedHosts& allowed = subject.services.options.webhook_hosts;
  SetOwner(subject.services.deps.node.access(), mirror, subject.context.caller.user);
  const Status calls_any_host = AuthorizeSubject(subject, Action::kCallAnyHost);
  mirror.calls_any_host = calls_any_host.has_value();
  const HostPort endpoint = QUORATE_TRY(service::AccessOf({.url = mirror.url})).endpoint;
  if (!mirror.calls_any_host && !hooks::IsAllowed(UrlOfEndpoint(endpoint), allowed)) {
    return FieldError("url",
                      endpoint.host +
                          " is not in [webhooks] allow, so only an "
                          "administrator of the server may set up this mirror: " +
                          calls_any_host.error().message(),
                      Code::kPermissionDenied);
  }
  return Ok();
}

// This check precedes DetachAgreement(), so that a refused command changes nothing.
Status CheckFitsWithStored(const Subject& subject, const access::Mirror& mirror) {
  const cluster::Metadata& metadata = subject.services.deps.node.metadata();
  QUORATE_TRY(txn::AwaitSnapshot(metadata.meta));
  std::vector<access::Mirror> others = *metadata.access.MirrorsOf(subject.repository.name());
  std::erase_if(others, [&mirror](const access::Mirror& one) { return one.id == mirror.id; });
  return CheckFitsWith(others, mirror);
}

Description DescribeStored(const Subject& subject, const access::Mirror& mirror) {
  Description stored = DescriptionOf(subject.repository.name(), mirror);
  Outcome& outcome = stored.status.outcome;
  outcome.warning =
      StoredWarningOf(subject.services.deps.node.repositories(), stored.repository, mirror);
  const Result<service::RemoteAccess> access = service::AccessOf({.url = mirror.url});
  if (access &&
      hooks::WarningFor(UrlOfEndpoint(access->endpoint), subject.services.options.webhook_hosts)) {
    outcome.ref_warning =
        "the mirror will fail: " + hooks::NotAllowedMessage(access->endpoint.host);
  }
  return stored;
}

Status CheckIsAdopted(const access::Mirror& mirror) {
  if (!access::AwaitsAdoption(mirror)) {
    return Ok();
  }
  return Error(Code::kConflict,
               "the mirror is paused, because its owner was deleted; adopt it to resume it");
}

// Repeats the order until it has run. It stays with one node while the mirror runs there.
Result<RunStatus> AwaitRun(const Subject& subject, const Order& order,
                           const std::stop_token& cancelled) {
  using namespace std::chrono_literals;
  cluster::Node& node = subject.services.deps.node;
  env::Retry retry({.pause = 20ms, .pause_max = 200ms, .cancelled = env::OnStop(cancelled)});
  NodeId runs;
  do {
    if (runs == NodeId{}) {
      const access::Mirror mirror =
          QUORATE_TRY(FindMirror(node.metadata(), order.repository, order.mirror));
      QUORATE_TRY(CheckIsAdopted(mirror));
      if (!mirror.stopped.empty() && !order.force) {
        return FieldError("force",
                          fmt::format(R"(the mirror is stopped, because {}; "force" continues it)",
                                      mirror.stopped),
                          Code::kConflict);
      }
      QUORATE_TRY(txn::AwaitSnapshot(subject.repository.transactions(), cancelled));
      runs = cluster::AwaitLeader(subject.repository.transactions(), node.id());
    }
    if (runs != NodeId{}) {
      Answer answer = Ask(node, {runs}, {.orders = {order}, .mirrors = {order.mirror}})[runs];
      if (answer.statuses[order.mirror].ticket == order.ticket) {
        return answer.statuses[order.mirror];
      }
      runs = answer.running.contains(order.mirror) ? runs : NodeId{};
    }
  } while (retry.Pause());
  return Error(Code::kCancelled, "the wait for the mirror was cancelled");
}

}  // namespace

Result<Description> AddMirror(const Subject& subject, const NewMirror& wanted) {
  const cluster::Metadata& metadata = subject.services.deps.node.metadata();
  QUORATE_TRY(AuthorizeSubject(subject, Action::kManageMirrors));
  QUORATE_TRY(CheckMayHaveMirror(metadata.access, subject.repository.name()));
  access::Mirror mirror = QUORATE_TRY(Define(wanted));
  mirror.created_unix = subject.services.deps.node.wall_clock().NowSeconds();
  QUORATE_TRY(ClaimUrl(subject, mirror));
  const auto add = [&mirror](std::vector<access::Mirror>& mirrors) -> Status {
    QUORATE_TRY(CheckFitsWith(mirrors, mirror));
    mirrors.push_back(mirror);
    return Ok();
  };
  QUORATE_TRY(CheckFitsWithStored(subject, mirror));
  QUORATE_TRY(mirror.pushes ? Ok() : DetachAgreement(subject.repository, {.name = mirror.name}));
  QUORATE_TRY(ChangeMirrors(
      subject, mirror.calls_any_host ? Action::kCallAnyHost : Action::kManageMirrors,
      fmt::format("add mirror {} ({})", mirror.name, mirror.url),
      [&](access::AccessChanges& changes) {
        return EditMirrors(metadata.catalog, changes, subject.repository.partition(), add);
      }));
  return DescribeStored(subject, mirror);
}

Result<Description> SetMirror(const Subject& subject, const std::string& name,
                              const MirrorChange& change) {
  cluster::Node& node = subject.services.deps.node;
  const access::Mirror before = QUORATE_TRY(FindNamed(subject, name));
  const bool is_privileged = AuthorizeSubject(subject, Action::kCallAnyHost).has_value();
  access::Mirror mirror = QUORATE_TRY(Redefine(before, change, is_privileged));
  if (access::Mirror claimed = mirror; mirror.url != before.url) {
    QUORATE_TRY(ClaimUrl(subject, claimed));  // A refused change must not detach the agreement.
  }
  QUORATE_TRY(CheckFitsWithStored(subject, mirror));
  if (!mirror.pushes && mirror.refs != before.refs) {
    QUORATE_TRY(DetachAgreement(subject.repository, before));
  }
  const auto set = [&](std::vector<access::Mirror>& mirrors) -> Status {
    const auto stored = std::ranges::find(mirrors, before.id, &access::Mirror::id);
    // The caller's credential is meant for the URL that it has seen.
    if (stored == mirrors.end() || (stored->url != before.url && stored->url != mirror.url)) {
      return Error(Code::kConflict, "the mirror was changed or removed meanwhile");
    }
    mirror = QUORATE_TRY(Redefine(*stored, change, is_privileged));
    // A pull writes with the rights of the mirror's user, so no other user may choose its references.
    const bool chooses_refs = !mirror.pushes && mirror.refs != stored->refs;
    const bool is_orphan = HasLostOwner(node.access(), *stored) ||
                           (!stored->calls_any_host && !node.access().FindUser(stored->added_by));
    if (access::AwaitsAdoption(*stored)) {
      QUORATE_TRY(ClaimUrl(subject, mirror));
      mirror.paused = false;
    }
    if (mirror.url != stored->url || chooses_refs || is_orphan || (change.url && is_privileged)) {
      QUORATE_TRY(ClaimUrl(subject, mirror));
    }
    const auto place = mirrors.erase(stored);
    QUORATE_TRY(CheckFitsWith(mirrors, mirror));
    mirrors.insert(place, mirror);
    return Ok();
  };
  const Order order{.repository = subject.repository.partition(), .mirror = before.id};
  QUORATE_TRY(ChangeMirrors(subject, is_privileged ? Action::kCallAnyHost : Action::kManageMirrors,
                            fmt::format("set mirror {} ({})", mirror.name, mirror.url),
                            [&](access::AccessChanges& changes) {
                              return EditMirrors(node.catalog(), changes, order.repository, set);
                            }));
  // If the order is lost, the mirror runs when it is due.
  const std::string repository = subject.repository.name();
  const Answers answers = AskAll(node, {.repositories = {repository}});
  const auto is_running = [&order](const auto& answer) {
    return answer.second.running.contains(order.mirror);
  };
  if (const NodeId runs = ChooseNode(answers, repository);
      runs != NodeId{} && std::ranges::none_of(answers, is_running)) {
    Ask(node, {runs}, {.orders = {order}});
  }
  return DescribeStored(subject, mirror);
}

Status RemoveMirror(const Subject& subject, const std::string& name) {
  const access::Mirror mirror = QUORATE_TRY(FindNamed(subject, name));
  const auto remove = [&mirror](std::vector<access::Mirror>& mirrors) {
    std::erase_if(mirrors, [&mirror](const access::Mirror& one) { return one.id == mirror.id; });
    return Ok();
  };
  QUORATE_TRY(ChangeMirrors(subject, Action::kManageMirrors, "remove mirror " + mirror.name,
                            [&](access::AccessChanges& changes) {
                              return EditMirrors(subject.services.deps.node.catalog(), changes,
                                                 subject.repository.partition(), remove);
                            }));
  if (mirror.pushes) {
    static_cast<void>(
        RemoveLeases(subject.repository, mirror.id));  // Nothing reads those that stay.
  }
  static_cast<void>(ForgetMissingFiles(subject.repository, mirror.id));
  return Ok();
}

Result<Description> SyncMirror(const Subject& subject, const std::string& name, bool force,
                               const std::stop_token& cancelled) {
  const cluster::Metadata& metadata = subject.services.deps.node.metadata();
  const access::Mirror mirror = QUORATE_TRY(FindNamed(subject, name));
  QUORATE_TRY(CheckIsAdopted(mirror));
  const Order order{.repository = subject.repository.partition(),
                    .mirror = mirror.id,
                    .ticket = NewRandomId(),
                    .force = force};
  if (mirror.paused || force) {  // The log names the caller of both.
    QUORATE_TRY(ChangeMirrors(
        subject, Action::kManageMirrors, (force ? "force mirror " : "resume mirror ") + mirror.name,
        [&](access::AccessChanges& changes) {
          return EditMirror(
              metadata.catalog, changes, order.repository, mirror.id,
              [](access::Mirror& stored) { stored.paused = access::AwaitsAdoption(stored); });
        }));
  }
  RunStatus status = QUORATE_TRY(AwaitRun(subject, order, cancelled));
  access::Mirror now = QUORATE_TRY(FindMirror(metadata, order.repository, mirror.id));
  return DescriptionOf(subject.repository.name(), std::move(now), std::move(status));
}

std::vector<Description> ListMirrors(const service::Services& services,
                                     const service::RequestContext& context,
                                     std::string_view scope) {
  cluster::Node& node = services.deps.node;
  const std::string present = node.access().PresentName(scope);
  std::vector<Description> list;
  Question question;
  for (const auto& [repository, mirrors] : node.access().Mirrors()) {
    if (access::Covers(present, repository) &&
        service::Authorize(node.access(), context, Action::kShowSettings, repository)) {
      for (const access::Mirror& mirror : *mirrors) {
        list.push_back(DescriptionOf(repository, mirror));
        question.mirrors.insert(mirror.id);
      }
    }
  }
  StatusBoard board;
  const std::set<std::uint64_t> running =
      Collect(list.empty() ? Answers() : AskAll(node, question), board);
  for (Description& one : list) {
    one.status = board.Find(one.mirror.id);
    if (one.status.ended_unix_micros == 0) {
      one.status.outcome.warning = StoredWarningOf(node.repositories(), one.repository, one.mirror);
    }
    one.is_running = running.contains(one.mirror.id);
  }
  return list;
}

}  // namespace quorate::mirror
