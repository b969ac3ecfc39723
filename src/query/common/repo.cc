#include "query/common/repo.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "git/complaints.h"
#include "git/object/parsed_object.h"
#include "objects/damage_watch.h"

namespace quorate::query {
namespace {

struct EnoughMark final : ErrorDetail {};
struct UnknownMark final : ErrorDetail {};
struct GitRefusal final : ErrorDetail {
  std::string said;
};

Error Missing(const ObjectId& id) {
  return Error(Code::kInternal,
               fmt::format("object {} is missing, or has another type", id.ToHex()));
}

}  // namespace

Error Enough() {
  return Error(Code::kCancelled, "enough").WithDetail(std::make_shared<EnoughMark>());
}

Status UntilEnough(Status status) {
  return !status && dynamic_cast<const EnoughMark*>(status.error().detail()) != nullptr
             ? Ok()
             : std::move(status);
}

Error UnknownRevision(std::string_view name) {
  return Error(Code::kInvalidArgument, fmt::format("unknown revision '{}'", Printable(name)))
      .WithDetail(std::make_shared<UnknownMark>());
}

bool IsUnknownRevision(const Error& error) {
  return dynamic_cast<const UnknownMark*>(error.detail()) != nullptr;
}

const std::string* GitRefusalOf(const Error& error) {
  const auto* const refusal = dynamic_cast<const GitRefusal*>(error.detail());
  return refusal == nullptr ? nullptr : &refusal->said;
}

bool IsRefusal(const Error& error) {
  return IsUnknownRevision(error) || GitRefusalOf(error) != nullptr;
}

const ObjectId& Repo::empty_tree() const {
  return git::EmptyObject(format_, ObjectType::kTree);
}

const ObjectId& Repo::empty_blob() const {
  return git::EmptyObject(format_, ObjectType::kBlob);
}

Result<std::optional<ObjectInfo>> Repo::FindInfo(const ObjectId& id) {
  if (id == empty_tree()) {
    return std::optional(ObjectInfo{ObjectType::kTree});
  }
  auto head = QUORATE_TRY(objects_.FindHead(id));
  if (!head && QUORATE_TRY(host_.CatchUp())) {
    head = QUORATE_TRY(objects_.FindHead(id));
  }
  if (!head) {
    NoteMiss();
  }
  return head ? std::optional(ObjectInfo{head->type, head->size}) : std::nullopt;
}

// A lost pack or a damaged index looks like a wrong id.
void Repo::NoteMiss() {
  if (objects::DamageWatch* const damage = objects_.damage();
      damage != nullptr && !std::exchange(has_missed_, true)) {
    damage->Examine({});
  }
}

Result<ObjectInfo> Repo::ReadInfo(const ObjectId& id) {
  const std::optional<ObjectInfo> info = QUORATE_TRY(FindInfo(id));
  return info ? Result<ObjectInfo>(*info) : Missing(id);
}

Result<objects::SharedObject> Repo::Read(const ObjectId& id, ObjectType type, MemoryCharge paid) {
  if (type == ObjectType::kTree && id == empty_tree()) {
    return objects::SharedObject{.type = type};
  }
  QUORATE_TRY(Step());
  auto found = objects_.Find(id, kFreeBytesMax);
  if (!found && found.error().code() == Code::kResourceExhausted) {
    const std::uint64_t size = QUORATE_TRY(ReadInfo(id)).size;
    if (paid == nullptr && size <= kObjectBytesMax) {
      paid = QUORATE_TRY(Charge(size));
    }
    QUORATE_TRY(host_.Pace());
    found = objects_.Find(id, kObjectBytesMax);
  }
  std::optional<objects::SharedObject> object = QUORATE_TRY(std::move(found));
  if (!object) {
    NoteMiss();
    return Missing(id);
  }
  if (object->type != type) {
    // The type is in the header of an entry, which only the checksum in the pack's index covers.
    if (objects::DamageWatch* const damage = objects_.damage();
        damage != nullptr && !std::exchange(has_missed_, true)) {
      damage->Examine(id.ToHex());
    }
    return Missing(id);
  }
  if (paid != nullptr) {
    object->owner = std::make_shared<std::pair<MemoryCharge, std::shared_ptr<const void>>>(
        std::move(paid), std::move(object->owner));
  }
  return *std::move(object);
}

Result<git::CommitLinks> Repo::ReadLinks(const ObjectId& commit) {
  if (std::optional<git::CommitLinks> links = objects_.FindInGraph(commit)) {
    QUORATE_TRY(Step());
    return *std::move(links);
  }
  const objects::SharedObject object = QUORATE_TRY(Read(commit, ObjectType::kCommit));
  return git::ParseCommitLinks(format_, object.content);
}

ObjectId Repo::SkipUnchanged(const ObjectId& commit, const git::CommitGraph::MayChange& may_change,
                             std::uint64_t date_min, std::uint32_t commits_max) {
  const git::CommitGraph* const graph = objects_.commit_graph();
  return graph != nullptr && graph->filters() > 0
             ? graph->SkipUnchanged(commit, may_change, date_min, commits_max)
             : commit;
}

Result<ObjectId> Repo::TargetOf(const ObjectId& tag) {
  const objects::SharedObject object = QUORATE_TRY(Read(tag, ObjectType::kTag));
  return QUORATE_TRY(git::ParseTag(format_, object.content)).target;
}

Result<std::optional<ObjectId>> Repo::Peel(ObjectId id, std::optional<ObjectType> type) {
  for (;;) {
    const std::optional<ObjectInfo> info = QUORATE_TRY(FindInfo(id));
    if (info && (type ? info->type == *type : info->type != ObjectType::kTag)) {
      return std::optional(id);
    }
    if (info && info->type == ObjectType::kCommit && type == ObjectType::kTree) {
      return std::optional(QUORATE_TRY(ReadLinks(id)).tree);
    }
    if (!info || info->type != ObjectType::kTag) {
      return std::optional<ObjectId>();
    }
    id = QUORATE_TRY(TargetOf(id));
  }
}

Status Repo::RunGit(const GitCommand& command, const Sink& output) {
  constexpr int kDied = 128;
  constexpr int kUsage = 129;
  constexpr int kKilled = 137;
  const auto has_nul = [](const std::string& text) { return text.contains('\0'); };
  GitOutcome outcome{.status = kUsage, .errors = "fatal: an argument contains NUL"};
  if (std::ranges::none_of(command.arguments, has_nul)) {
    outcome = QUORATE_TRY(host_.RunGit(command, output));
  }
  if (outcome.status == 0) {
    return Ok();
  }
  if (outcome.status == kKilled || git::Complains(outcome.errors, git::Complaint::kOutOfMemory)) {
    return Error(Code::kResourceExhausted,
                 "git needs more memory or time than a query gets (limits.memory_bytes)");
  }
  if (outcome.status != 1 && outcome.status != kDied && outcome.status != kUsage) {
    return Error(Code::kInternal, fmt::format("git ended with status {}", outcome.status));
  }
  // Damage and a lack of resources must not look like an answer, or show a path of the server.
  if (const auto fault = git::FindFaultOfMachine(outcome.errors)) {
    return Error(Code::kInternal, fmt::format("git failed on the server: {}", *fault));
  }
  auto refusal = std::make_shared<GitRefusal>();
  refusal->said = std::move(outcome.errors);
  std::string_view said = refusal->said;
  const std::string_view line = TakeLine(said);
  return Error(Code::kInvalidArgument,
               "git: " + Printable(line.substr(0, line.find(" is outside repository"))))
      .WithDetail(refusal);
}

Result<std::string> Repo::AskGit(const GitCommand& command) {
  std::string output;
  QUORATE_TRY(RunGit(command, [&output](std::string_view bytes) -> Status {
    if (output.size() > 2 * kObjectBytesMax) {
      return Error(Code::kResourceExhausted, "the answer of git is too long");
    }
    output += bytes;
    return Ok();
  }));
  return output;
}

Status RecordSplitter::operator()(std::string_view bytes) {
  for (std::size_t at = bytes.find(end_); at != std::string_view::npos; at = bytes.find(end_)) {
    QUORATE_TRY(begun_.empty() ? sink_(bytes.substr(0, at)) : sink_(begun_.append(bytes, 0, at)));
    begun_.clear();
    bytes.remove_prefix(at + 1);
  }
  begun_ += bytes;
  return begun_.size() > Repo::kObjectBytesMax
             ? Error(Code::kResourceExhausted, "a line of the answer is too long")
             : Ok();
}

}  // namespace quorate::query
