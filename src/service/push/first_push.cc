#include "service/push/first_push.h"

#include <fmt/format.h>

#include <utility>

#include "access/reserved_names.h"
#include "base/shell_word.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/replica_holds.h"
#include "net/hop.h"
#include "service/admission/admission.h"
#include "service/advice.h"
#include "service/authorize.h"
#include "service/letter_case.h"
#include "service/push/default_branch.h"
#include "service/read_repository.h"

namespace quorate::service {
namespace {

// Another push may create the repository and remove it again before FindRepository() gets it.
constexpr int kAttemptsMax = 5;

Awaitable<Result<RepositoryHandle>> Create(const Services& services, const RequestContext& context,
                                           const std::string& name, git::ObjectFormat format) {
  cluster::CreateRepositoryOptions options;
  options.name = name;
  options.format = format;
  options.removed_if_unchanged = true;
  options.refuses_other_case = true;
  options.author = context.author();
  auto start = [&services, &options](Callback<Result<RepositoryHandle>> done) {
    services.deps.node.repositories().Create(std::move(options), std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<RepositoryHandle>>(std::move(start));
}

Error FormatMismatch(const Services& services, const cluster::Repository& repository,
                     git::ObjectFormat pushed) {
  std::string message = fmt::format("unsupported object format '{}': this repository uses {}",
                                    git::FormatName(pushed), git::FormatName(repository.format()));
  if (!services.deps.node.access().IsInStorage(repository.name())) {
    message += fmt::format(
        ". Push to a new one, which `quorate repo create NAME --object-format {}` or the web UI "
        "creates",
        git::FormatName(pushed));
  }
  return {Code::kInvalidArgument, std::move(message)};
}

}  // namespace

Awaitable<Result<RepositoryHandle>> FoundForPush(const Services& services,
                                                 const RequestContext& context,
                                                 const std::string& name,
                                                 Result<RepositoryHandle> found,
                                                 bool create_on_push) {
  if (found || found.error().code() != Code::kNotFound) {
    co_return found;
  }
  if (!create_on_push || !Authorize(services.deps.node.access(), context, Action::kCreate, name)) {
    co_return co_await SuggestLetterCase(services, context, name, std::move(found).error());
  }
  Status is_free = co_await CheckLetterCase(services, context, name);
  if (is_free) {  // The creation checks this too, but only after Git has made its pack.
    const std::string remedy =
        "run `quorate repo create " + ShellWord(name) + " --reuse-name`, and push again";
    is_free = access::CheckNotReserved(services.deps.node.access(), name, remedy);
  }
  if (!is_free) {
    co_return std::move(is_free).error();
  }
  co_return RepositoryHandle();
}

Error AdviseOnMissing(const Services& services, const RequestContext& context,
                      const std::string& name, Error error) {
  const cluster::Metadata& metadata = services.deps.node.metadata();
  const access::AccessTable& table = metadata.access;
  if (context.caller.user.empty() || table.IsInStorage(name)) {
    return error;
  }
  const Status may_create = Authorize(table, context, Action::kCreate, name);
  if (error.code() == Code::kNotFound && !(may_create && services.options.create_on_push)) {
    return Error(error.code(), error.message() + ". " +
                                   (may_create ? AdviseCreation(name)
                                               : AdviseWhereToCreate(table, context.caller)));
  }
  // A reader of the name may know that it is free. A grant on that name alone would not help.
  const bool is_free = !metadata.catalog.Knows(name);
  return error.code() == Code::kPermissionDenied && is_free && !may_create ? may_create.error()
                                                                           : error;
}

bool MayCreateUnasked(const Services& services, const RequestContext& context,
                      const std::string& name) {
  cluster::Node& node = services.deps.node;
  if (!services.options.create_on_push || node.catalog().Knows(name) ||
      context.forwarded_transaction) {
    return false;
  }
  const txn::TransactionManager::Members members = node.meta().members();
  return members.voters.size() > 1 && members.leader != ReplicaId{} &&
         node.membership().CheckContact() && node.membership().CheckDisksServe(/*creates=*/true) &&
         node.membership().CheckWithinShare(name) &&
         Authorize(node.access(), context, Action::kCreate, name);
}

Awaitable<Result<RepositoryHandle>> CreateUnasked(const Services& services,
                                                  const RequestContext& context,
                                                  const std::string& name,
                                                  const git::PushRequest& request) {
  if (request.refusal || !request.format || !request.expects_pack() ||
      !request.push_options.empty()) {
    co_return RepositoryHandle();
  }
  Result<RepositoryHandle> made = co_await Create(services, context, name, *request.format);
  // A limit or rule for new repositories does not concern one that exists.
  if (!made && (made.error().code() == Code::kAlreadyExists ||
                made.error().code() == Code::kPermissionDenied ||
                made.error().code() == Code::kResourceExhausted)) {
    co_return RepositoryHandle();
  }
  co_return made;
}

Awaitable<Result<RepositoryHandle>> CreateForPush(const Services& services,
                                                  const RequestContext& context, std::string name,
                                                  git::ObjectFormat format) {
  for (int left = kAttemptsMax;; --left) {
    Result<RepositoryHandle> made = co_await Create(services, context, name, format);
    if (!made && made.error().code() == Code::kPermissionDenied) {
      // Another spelling has won a race. This refusal can name it.
      Status is_free = co_await CheckLetterCase(services, context, name);
      if (!is_free) {
        co_return std::move(is_free).error();
      }
    }
    if (made || made.error().code() != Code::kAlreadyExists) {
      co_return cluster::HoldReplica(std::move(made));
    }
    Result<RepositoryHandle> found = co_await FindRepository(services, name);
    if (!found && cluster::NoLocalReplicaOf(found.error()) != nullptr) {
      co_return services.deps.node.membership().ReferElsewhere(
          Error(Code::kUnavailable, "another push has just created the repository; push again"),
          name);
    }
    if (found || found.error().code() != Code::kNotFound) {
      co_return cluster::HoldReplica(std::move(found));
    }
    if (left == 1) {
      co_return made;  // An old repository of this name is still being deleted.
    }
  }
}

Awaitable<Result<RepositoryHandle>> AdoptFormat(const Services& services,
                                                const RequestContext& context, net::Client& client,
                                                RepositoryHandle repository,
                                                const git::PushRequest& request) {
  cluster::Node& node = services.deps.node;
  const git::ObjectFormat format = request.format.value_or(repository->format());
  if (!request.expects_pack() || node.access().IsInStorage(repository->name())) {
    co_return FormatMismatch(services, *repository, format);
  }
  CallerPool pool = services.admission.Threads(ThreadsFor::kCommands, client);
  auto change = [&] {
    return node.repositories().ChangeFormat(*repository, format, context.actor);
  };
  Result<RepositoryHandle> changed = co_await net::OnPool(pool, std::move(change));
  if (changed ? (*changed)->format() != format : changed.error().code() == Code::kInvalidArgument) {
    co_return FormatMismatch(services, *repository, format);
  }
  // Whatever became of the replacement, the push has not begun.
  if (!changed && changed.error().code() == Code::kOutcomeUnknown) {
    co_return Error(Code::kUnavailable, changed.error().message());
  }
  co_return changed;
}

Result<bool> HasOnlyLfsFiles(const txn::Snapshot& snapshot, RepositoryId repository) {
  const auto info = QUORATE_TRY(snapshot.FindRepository(repository));
  if (!info || info->ref_version != info->created) {
    return false;
  }
  // A copy may have got its references with its creation.
  return QUORATE_TRY(snapshot.HasHadLfsFiles()) && !QUORATE_TRY(HasBranches(snapshot, repository));
}

Awaitable<void> ReleaseUnchanged(const Services& services, RepositoryHandle repository) {
  auto start = [&services, &repository](Callback<Status> done) {
    services.deps.node.repositories().ReleaseUnchanged(std::move(repository), std::move(done));
  };
  // If the removal fails, an empty repository may stay. The client needs the reason of the refusal, not this one.
  const Status released = co_await net::AwaitCallback<Status>(std::move(start));
  static_cast<void>(released);
}

}  // namespace quorate::service
