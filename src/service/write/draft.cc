#include "service/write/draft.h"

#include <fmt/format.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "git/config/repository_settings.h"
#include "service/admission/admission.h"
#include "service/fork_guard.h"

namespace quorate::service {
namespace {

std::uint64_t NextDraftNumber() {
  static std::atomic<std::uint64_t> count{0};
  return ++count;
}

}  // namespace

Draft::Draft(Worker& worker, const RequestContext& context, RepositoryHandle repository)
    : worker_(worker),
      context_(context),
      repository_(std::move(repository)),
      store_(repository_->objects().NewQuerySource()),
      objects_(repository_->format(), *store_, worker.services().deps.files,
               fmt::format("{}/draft-{}", worker.services().options.views_directory,
                           NextDraftNumber())) {
}

Result<std::unique_ptr<Draft>> Draft::Open(Worker& worker, const RequestContext& context,
                                           RepositoryHandle repository) {
  auto draft = std::make_unique<Draft>(worker, context, std::move(repository));
  QUORATE_TRY(draft->Refresh());
  if (draft->repository_->objects()
          .has_inherited_objects()) {  // Other drafts need no change of threads.
    QUORATE_TRY(worker.fiber().Await<Status>(
        [&] { return AwaitForkIsWritable(worker.services(), context, *draft->repository_); }));
    QUORATE_TRY(draft->Refresh());
  }
  return draft;
}

Status Draft::Refresh(const txn::Snapshot* snapshot) {
  reader_ = QUORATE_TRY(RepositoryReader::Open(worker_, context_, repository_,
                                               {.snapshot = snapshot, .objects = &objects_}));
  return Ok();
}

// Old flaws pass here. The transaction that takes the objects validates them.
Status Draft::Import(ImportSource& source, const git::ObjectId& commit) {
  QUORATE_CHECK(receiver_ == nullptr);
  const Services& services = worker_.services();
  git::RepositorySettings lenient;
  lenient.receive_fsck_objects = false;
  receiver_ = repository_->objects().NewReceiver(worker_.cancelled(), git::FsckRulesOf(lenient));
  const Admission::Grant permit = QUORATE_TRY(worker_.Admit(WorkClass::kPushProcess));
  QUORATE_TRY(source.SendPack({commit}, repo(),
                              [this](std::string_view bytes) { return receiver_->Write(bytes); }));
  pack_ = QUORATE_TRY(receiver_->Finish());
  imported_ = QUORATE_TRY(objects::QuarantineReader::Open(
                              repository_->objects(), services.deps.files, pack_->record(),
                              [this] { return receiver_->DirectoryForGit(pack_->record()); }))
                  ->NewSource(/*with_store=*/true);
  objects_.Widen(*imported_);
  return Ok();
}

Status DraftFile::Append(std::string_view bytes) {
  constexpr std::size_t kMemoryBytesMax = 8 << 20;
  constexpr std::uint64_t kBytesMax = 4ULL << 30;
  size_ += bytes.size();
  if (size_ > kBytesMax) {
    return Error(Code::kResourceExhausted,
                 fmt::format("one request may bring a file of at most {} bytes", kBytesMax));
  }
  bytes_ += bytes;
  return bytes_.size() > kMemoryBytesMax ? Spill() : Ok();
}

Status DraftFile::Spill() {
  const ServiceDeps& deps = draft_.worker().services().deps;
  QUORATE_TRY(deps.node.repositories().CheckWritable(*draft_.repository()));
  if (path_.empty()) {
    path_ = fmt::format("{}/file-{}", QUORATE_TRY(draft_.objects().Scratch()), NextDraftNumber());
    file_ = QUORATE_TRY(deps.files.NewFile(path_));
  }
  return file_->Append(std::exchange(bytes_, {}));
}

Result<std::string> DraftFile::ToPath() {
  QUORATE_TRY(Spill());
  QUORATE_TRY(file_->Close());
  return path_;
}

Result<git::ObjectId> DraftFile::ToBlob() {
  if (is_in_memory()) {
    return draft_.objects().Write(git::ObjectType::kBlob, std::move(bytes_));
  }
  // Above its threshold for big files, Git would write a pack. It maps the file, and needs little memory either way.
  const std::string path = QUORATE_TRY(ToPath());
  std::string line = QUORATE_TRY(
      draft_.repo().AskGit({.arguments = {"-c", "core.fsync=none", "-c", "core.bigFileThreshold=5g",
                                          "hash-object", "-w", "--no-filters", "--", path}}));
  QUORATE_TRY(draft_.worker().services().deps.files.RemoveAll(path));
  const auto id = git::ObjectId::FromHex(draft_.repo().format(), line.substr(0, line.find('\n')));
  return id ? Result<git::ObjectId>(*id)
            : Error(Code::kInternal, "git hash-object has written a malformed line");
}

}  // namespace quorate::service
