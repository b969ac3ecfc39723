#include "objects/internal/receive/receiver.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "git/object/link_scanner.h"
#include "git/object/parsed_object.h"
#include "git/pack/pack_format.h"
#include "objects/accepted_pack.h"
#include "objects/internal/prune/links.h"
#include "objects/internal/read/ancestry.h"
#include "objects/internal/receive/quarantined.h"

namespace quorate::objects::internal {
namespace {

// The smallest entry of a pack: its head and an empty zlib stream.
constexpr std::uint64_t kEntryBytesMin = 9;
// Reading more commits than this one by one costs more than a process.
constexpr std::uint32_t kShortWalkCommits = 256;

}  // namespace

Status Receiver::Write(std::string_view bytes) {
  if (failed_) {
    return *failed_;
  }
  Status status = context_.damage.Examined(TakeIn(bytes));
  if (!status) {
    Fail(status.error());
  }
  return status;
}

void Receiver::Fail(const Error& error) {
  failed_ = error;
  if (indexing_ != nullptr) {
    warnings_ = indexing_->warnings();
  }
  indexing_.reset();
  quarantine_.reset();
  std::string().swap(buffer_);
}

Status Receiver::TakeIn(std::string_view bytes) {
  received_ += bytes.size();
  if (has_limits() && received_ > context_.options.pack_bytes_max) {
    return Error(
        Code::kInvalidArgument,
        "pack is larger than " + std::to_string(context_.options.pack_bytes_max) + " bytes");
  }
  if (indexing_ != nullptr) {
    return indexing_->Write(bytes);
  }
  // The header decides whether the pack may stay in memory. It may arrive in several pieces.
  if (!header_checked_) {
    const std::size_t missing = git::kPackHeaderSize - buffer_.size();
    buffer_ += bytes.substr(0, missing);
    bytes.remove_prefix(std::min(missing, bytes.size()));
    if (buffer_.size() < git::kPackHeaderSize) {
      return Ok();
    }
    QUORATE_TRY(CheckHeader());
  }
  if (!IsSmall()) {
    QUORATE_TRY(Spill());
    return indexing_->Write(bytes);
  }
  buffer_ += bytes;
  return Ok();
}

Status Receiver::CheckHeader() {
  header_checked_ = true;
  const git::PackHeader header = QUORATE_TRY(git::ParsePackHeader(buffer_));
  if (has_limits() && header.objects > context_.options.pack_bytes_max / kEntryBytesMin) {
    return Error(Code::kInvalidArgument, "pack declares " + std::to_string(header.objects) +
                                             " objects, which do not fit into the largest pack");
  }
  objects_ = header.objects;
  return Ok();
}

bool Receiver::IsSmall() const {
  return objects_ <= context_.options.unpack_objects_max &&
         received_ <= context_.options.inline_bytes_max;
}

// Only a small pack may build on pending objects, because a `git` process would not find them.
Status Receiver::MayUseDisk() const {
  return pending_ ? Error(Code::kResourceExhausted, "the pack cannot be checked in memory") : Ok();
}

IndexPack::Request Receiver::NewRequest() const {
  return {.checks = checks_, .objects = objects_, .levels = levels_, .cancelled = cancelled_};
}

// Moves the pack from memory to a quarantine, which also gets the following bytes.
Status Receiver::Spill() {
  QUORATE_TRY(MayUseDisk());
  IndexPack::Request request = NewRequest();
  request.on_progress = on_progress_;
  indexing_ = QUORATE_TRY(IndexPack::Start(context_, std::move(request)));
  const std::string bytes = std::exchange(buffer_, {});
  return indexing_->Write(bytes);
}

Result<std::unique_ptr<QuarantinedPack>> Receiver::Finish() {
  if (failed_) {
    return *failed_;
  }
  Result<std::unique_ptr<QuarantinedPack>> pack =
      context_.damage.Examined(indexing_ != nullptr ? FinishIndexed() : FinishSmall());
  if (!pack) {
    Fail(pack.error());
  }
  return pack;
}

Result<std::unique_ptr<QuarantinedPack>> Receiver::FinishSmall() {
  Result<SmallPackObjects> checked =
      CheckSmallPack(context_, levels_, buffer_, pending_, warnings_);
  if (!checked && checked.error().code() == Code::kResourceExhausted) {
    QUORATE_TRY(Spill());
    return FinishIndexed();
  }
  small_ = std::make_shared<const SmallPackObjects>(QUORATE_TRY(std::move(checked)));
  if (on_progress_) {
    const std::string count = std::to_string(objects_);
    on_progress_("Unpacking objects: 100% (" + count + "/" + count + "), done.\n");
  }
  PackRecord record;
  record.digest = Sha256(buffer_);
  record.size = buffer_.size();
  record.objects = objects_;
  record.inline_bytes = std::exchange(buffer_, {});
  return std::unique_ptr<QuarantinedPack>(std::make_unique<SmallPack>(std::move(record), small_));
}

Result<std::unique_ptr<QuarantinedPack>> Receiver::FinishIndexed() {
  quarantine_ = QUORATE_TRY(indexing_->Finish());
  warnings_ = indexing_->warnings();
  indexing_.reset();
  PackRecord record = QUORATE_TRY(RecordOf(context_, quarantine_->pack_path()));
  return std::unique_ptr<QuarantinedPack>(
      std::make_unique<IndexedPack>(context_, std::move(record), quarantine_));
}

Result<PackReceiver::Target> Receiver::Resolve(const git::ObjectId& id) {
  const ResolvedTarget target =
      QUORATE_TRY(context_.damage.Examined(ResolveTarget(id, Source(), peeled_)));
  return Target{target.type, target.peeled};
}

Result<bool> Receiver::IsAncestor(const git::ObjectId& ancestor, const git::ObjectId& descendant) {
  // Most pushes add one commit, and the check of the pack has found its parents.
  if (const git::UnpackedObject* const tip = FindSmall(descendant);
      tip != nullptr && tip->type == git::ObjectType::kCommit) {
    const Result<git::ParsedCommit> commit = git::ParseCommit(context_.format, tip->content);
    if (commit && std::ranges::count(commit->parents, ancestor) > 0) {
      return true;
    }
  }
  const ObjectSource source = Source();
  Result<bool> nearby = IsAncestorNearby(ancestor, descendant, source.find, kShortWalkCommits);
  if (nearby || nearby.error().code() != Code::kResourceExhausted) {
    return context_.damage.Examined(std::move(nearby));
  }
  for (const git::ObjectId& id : {ancestor, descendant}) {
    const std::optional<ObjectHead> head = QUORATE_TRY(source.find_head(id));
    if (!head || head->type != git::ObjectType::kCommit) {
      return Error(Code::kNotFound, "commit " + id.ToHex() + " does not exist");
    }
  }
  const auto find_new = [this](const git::ObjectId& id) {
    const git::UnpackedObject* const object = FindSmall(id);
    return object == nullptr ? nullptr : &object->content;
  };
  const GitPlace place = QUORATE_TRY(Place());
  const std::vector<git::ObjectId> stored = QUORATE_TRY(LeaveNewCommits(descendant, find_new));
  return context_.damage.Examined(AskGitIsAncestor(ancestor, stored, place, context_.children));
}

// Returns the directories in which git finds the store, and the pack unless that is in memory.
Result<GitPlace> Receiver::Place() {
  QUORATE_TRY(MayUseDisk());
  GitPlace store = QUORATE_TRY(context_.ForGit());
  if (quarantine_ == nullptr) {
    return store;
  }
  GitPlace place = quarantine_->Place();
  place.alternates = {std::move(store.objects)};
  place.hold = std::move(store.hold);
  return place;
}

Result<std::optional<std::uint64_t>> Receiver::SizeIfNew(const git::ObjectId& id) {
  if (cancelled_.stop_requested()) {
    return Error(Code::kCancelled, "the client went away");
  }
  if (Pending(id) != nullptr || QUORATE_TRY(context_.reader.FindHead(id)).has_value()) {
    return std::optional<std::uint64_t>();
  }
  const std::optional<ObjectHead> head = QUORATE_TRY(Source().find_head(id));
  return head ? std::optional(head->size) : std::nullopt;
}

Status Receiver::ForEachObject(const OnObject& visit) {
  if (quarantine_ != nullptr) {
    for (const auto& [id, type, size] : quarantine_->contents().objects) {
      QUORATE_TRY(visit(id, type, size));
    }
    return Ok();
  }
  for (const git::UnpackedObject& object : small_->objects) {
    QUORATE_TRY(visit(object.id, object.type, object.content.size()));
  }
  return Ok();
}

Status Receiver::ForEachLfsPointer(const OnLfsPointerBlob& visit) {
  if (quarantine_ != nullptr) {
    for (const auto& [id, pointer] : quarantine_->contents().lfs_pointers) {
      QUORATE_TRY(visit(pointer, id));
    }
    return Ok();
  }
  for (const git::UnpackedObject& object : small_->objects) {
    const std::optional<git::LfsPointer> pointer =
        object.type == git::ObjectType::kBlob ? git::ParseLfsPointer(object.content) : std::nullopt;
    QUORATE_TRY(pointer ? visit(*pointer, object.id) : Ok());
  }
  return Ok();
}

// Everything was there when the pack was checked first, so it lacks only what was dropped.
Status Receiver::CheckAgain() {
  if (quarantine_ != nullptr && !context_.files.Exists(quarantine_->pack_path())) {
    return Error(Code::kInternal, "the pack that is checked again is not there any more");
  }
  std::optional<git::ObjectId> missing;
  Status read = Ok();
  const auto has = [this](const git::ObjectId& id) {
    if (quarantine_ == nullptr) {
      return FindSmall(id) != nullptr || Pending(id) != nullptr;
    }
    const Result<std::optional<ObjectHead>> head = quarantine_->reader().FindHead(id);
    return head && head->has_value();
  };
  const auto look = [&](const git::ObjectId& to) {
    if (missing || !read || has(to)) {
      return;
    }
    // The list of what was dropped may be forgotten already, with the bytes.
    const Result<std::optional<ObjectHead>> head = context_.reader.FindHead(to);
    if (!head) {
      read = head.error();
    } else if (!head->has_value()) {
      missing = to;
    }
  };
  if (quarantine_ != nullptr) {
    QUORATE_TRY(
        ForEachLinkIn(quarantine_->Place(), context_.format, context_.children, cancelled_,
                      [&look](const git::ObjectId&, const git::ObjectId& to) { look(to); }));
  } else if (small_ != nullptr) {
    for (const git::UnpackedObject& object : small_->objects) {
      git::ForEachLink(context_.format, object.type, object.content, look);
    }
    // The log gets the pack as it arrived, so each replica needs the bases to unpack it.
    for (const git::ObjectId& base : small_->bases) {
      if (!QUORATE_TRY(context_.reader.FindHead(base))) {
        missing = base;
      }
    }
  }
  QUORATE_TRY(read);
  return missing ? Status(NotReceived(*missing)) : Ok();
}

Result<std::string> Receiver::DirectoryForGit(const PackRecord& record) {
  if (quarantine_ != nullptr) {
    return quarantine_->Place().objects;
  }
  if (copy_ == nullptr) {
    QUORATE_TRY(MayUseDisk());
    copy_ = QUORATE_TRY(IndexPack::Run(context_, NewRequest(), record.inline_bytes));
  }
  return copy_->Place().objects;
}

// Looks for objects in the pack first, then among the pending ones and in the store.
ObjectSource Receiver::Source() const {
  return {.find_head = [this](const git::ObjectId& id) -> Result<std::optional<ObjectHead>> {
            if (const git::UnpackedObject* object = FindSmall(id)) {
              return std::optional<ObjectHead>(ObjectHead{object->type, object->content.size()});
            }
            if (const git::Object* object = Pending(id)) {
              return std::optional<ObjectHead>(ObjectHead{object->type, object->content.size()});
            }
            if (quarantine_ != nullptr) {
              std::optional<ObjectHead> head = QUORATE_TRY(quarantine_->reader().FindHead(id));
              if (head) {
                return head;
              }
            }
            return context_.reader.FindHead(id);
          },
          .find = [this](const git::ObjectId& id) -> Result<std::optional<git::Object>> {
            if (const git::UnpackedObject* object = FindSmall(id)) {
              return std::optional<git::Object>(git::Object{object->type, object->content});
            }
            if (const git::Object* object = Pending(id)) {
              return std::optional<git::Object>(*object);
            }
            if (quarantine_ != nullptr) {
              std::optional<git::Object> found =
                  QUORATE_TRY(quarantine_->reader().Find(id, git::kParsedObjectBytesMax));
              if (found) {
                return found;
              }
            }
            return context_.reader.Find(id, git::kParsedObjectBytesMax);
          }};
}

const git::UnpackedObject* Receiver::FindSmall(const git::ObjectId& id) const {
  if (small_ == nullptr) {
    return nullptr;
  }
  const auto found = std::ranges::find_if(
      small_->objects, [&id](const git::UnpackedObject& o) { return o.id == id; });
  return found == small_->objects.end() ? nullptr : &*found;
}

void Receiver::OnProgress(std::function<void(std::string_view)> sink) {
  QUORATE_CHECK(received_ == 0);
  on_progress_ = std::move(sink);
}

}  // namespace quorate::objects::internal

namespace quorate::objects {

std::unique_ptr<PackReceiver> NewReceiverOfAccepted(ObjectStore& store) {
  std::unique_ptr<PackReceiver> receiver =
      store.NewReceiver({}, {.fsck_objects = false, .changes = {}});
  dynamic_cast<internal::Receiver&>(*receiver).LiftLimits();
  return receiver;
}

}  // namespace quorate::objects
