// RepositoryReader lets the queries of one request read one snapshot of a repository.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/rules/hidden_refs.h"
#include "objects/quarantine_reader.h"
#include "query/common/repo.h"
#include "service/admission/admission.h"
#include "service/read/worker.h"
#include "service/read_repository.h"
#include "service/request_context.h"

namespace quorate::service {

struct ReadOptions {
  // The request names objects by their ids. It then asks the leader only if it meets a name, or misses an object.
  // At worst it shows an object that was removed a moment ago, or an older mailmap. A fork's inherited objects are never shown.
  bool may_skip_barrier = false;
  // The objects of a push that is being validated, and whether those of the store count too.
  std::shared_ptr<objects::QuarantineReader> quarantine{};
  bool with_store = true;
  // Null: the newest one.
  const txn::Snapshot* snapshot = nullptr;
  // Not null: the reader uses these objects instead, and they outlive it.
  objects::QuerySource* objects = nullptr;
  // The request shows no files or commits, so an unfinished import need not refuse it.
  bool allows_import = false;
};

// Belongs to its worker. While it exists, the files of the repository stay.
class RepositoryReader final : private query::Host {
 public:
  // Needs the rights of a fetch. Hides the references that a fetch would hide, unless the caller may see them. Also fails
  // like ReadRepository() and CheckNotImporting().
  static Result<std::unique_ptr<RepositoryReader>> Open(Worker& worker,
                                                        const RequestContext& context,
                                                        RepositoryHandle repository,
                                                        const ReadOptions& options = {});
  // Opens a reader for work that several requests share. Each of them has called Open(). The reader hides references.
  static Result<std::unique_ptr<RepositoryReader>> OpenShared(Worker& worker,
                                                              RepositoryHandle repository,
                                                              txn::Snapshot snapshot);
  RepositoryReader(Worker& worker, RepositoryHandle repository, const ReadOptions& options,
                   bool hides);

  query::Repo& repo() { return repo_; }

 private:
  Result<std::optional<query::Ref>> FindRef(std::string_view name) override;
  Status ForEachRef(std::string_view prefix, std::string_view first,
                    const query::Visit<query::Ref>& visit) override;
  Result<std::string> HeadTarget() override;
  Result<std::optional<git::ObjectId>> RecentHead() override;
  Result<bool> CatchUp() override;
  std::string ObjectsKey() override;
  Result<std::optional<std::string>> SnapshotKey() override;
  bool HasInheritedObjects() override { return repository_->objects().has_inherited_objects(); }
  Result<query::GitOutcome> RunGit(const query::GitCommand& command,
                                   const query::Sink& output) override;
  Status Pace() override;
  Result<query::MemoryCharge> Charge(std::uint64_t bytes) override { return worker_.Charge(bytes); }

  Status Adopt(txn::Snapshot snapshot);
  Result<query::GitOutcome> RunWatched(const query::GitCommand& command, const query::Sink& output);
  Result<query::GitOutcome> RunAdmitted(const query::GitCommand& command,
                                        const env::ChildLimits& limits, const query::Sink& output);

  Worker& worker_;
  const RepositoryHandle repository_;
  const bool hides_;
  const bool in_quarantine_;
  const std::unique_ptr<objects::QuerySource> own_objects_;
  objects::QuerySource& objects_;
  query::Repo repo_;
  std::optional<RepositoryView> view_;
  git::HiddenRefs hidden_;
  // A process that starts while another one runs shares its grant, or both could wait for ever.
  std::optional<Admission::Grant> grant_;
};

}  // namespace quorate::service
