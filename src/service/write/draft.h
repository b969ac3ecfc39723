// Draft: a snapshot of a repository in which one request makes new objects.
//
// No other request sees them before a transaction takes them (push_draft.h). After a crash they are gone.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/file_system.h"
#include "objects/draft_objects.h"
#include "objects/object_store.h"
#include "query/common/repo.h"
#include "service/import/import_source.h"
#include "service/read/repository_reader.h"
#include "service/read/worker.h"
#include "service/request_context.h"

namespace quorate::service {

// Belongs to its worker. It holds no thread, permit, lock or transaction between calls.
class Draft {
 public:
  // `worker` and `context` outlive it. Fails like RepositoryReader::Open() and AwaitForkIsWritable().
  static Result<std::unique_ptr<Draft>> Open(Worker& worker, const RequestContext& context,
                                             RepositoryHandle repository);
  Draft(Worker& worker, const RequestContext& context, RepositoryHandle repository);

  Worker& worker() { return worker_; }
  const RequestContext& context() const { return context_; }
  const RepositoryHandle& repository() const { return repository_; }
  objects::DraftObjects& objects() { return objects_; }
  // Valid until Refresh().
  query::Repo& repo() { return reader_->repo(); }

  // Takes the references of `snapshot`, or the newest ones if it is null. Keeps the new objects.
  Status Refresh(const txn::Snapshot* snapshot = nullptr);
  // Copies what a commit of another repository needs and this one lacks. At most once.
  Status Import(ImportSource& source, const git::ObjectId& commit);

 private:
  Worker& worker_;
  const RequestContext& context_;
  const RepositoryHandle repository_;
  const std::unique_ptr<objects::QuerySource> store_;
  // These have the imported objects.
  std::unique_ptr<objects::PackReceiver> receiver_;
  std::unique_ptr<objects::QuarantinedPack> pack_;
  std::unique_ptr<objects::QuerySource> imported_;
  objects::DraftObjects objects_;
  std::unique_ptr<RepositoryReader> reader_;
};

// Gathers bytes: the first ones in memory, and all of them in a file of the draft if they are many.
class DraftFile {
 public:
  // The draft outlives it.
  explicit DraftFile(Draft& draft) : draft_(draft) {}

  // kResourceExhausted: there are more than 4 GiB, or the disk is full.
  Status Append(std::string_view bytes);
  // Each of these ends the appending.
  Result<git::ObjectId> ToBlob();
  Result<std::string> ToPath();

  bool is_in_memory() const { return path_.empty(); }
  const std::string& bytes() const { return bytes_; }

 private:
  Status Spill();

  Draft& draft_;
  std::string bytes_;
  std::uint64_t size_ = 0;
  std::string path_;
  std::unique_ptr<env::WritableFile> file_;
};

}  // namespace quorate::service
