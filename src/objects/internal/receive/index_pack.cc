#include "objects/internal/receive/index_pack.h"

#include <algorithm>
#include <limits>
#include <sstream>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"
#include "env/posix/mapped_file.h"
#include "git/complaints.h"
#include "git/object/lfs_pointer.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_index.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/prune/links.h"
#include "objects/internal/read/object_sizes.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kErrorBytesMax = 4096;
constexpr std::size_t kErrorTextBytesMax = 300;

// Returns a name that is unique among the quarantines and cannot be guessed.
std::string RandomName(env::Random& random) {
  std::string raw;
  AppendBigEndian64(raw, random.Next());
  AppendBigEndian64(raw, random.Next());
  return HexEncode(raw);
}

Error TrailingBytes() {
  return {Code::kInvalidArgument, "bad pack: there are bytes after its last object"};
}

Error TooLarge(std::uint64_t object_max) {
  return {Code::kInvalidArgument,
          "an object is larger than " + std::to_string(object_max) + " bytes"};
}

// A later Git has checks that our table lacks. They would refuse objects that the check in process
// or another node has accepted, even in a restore. An earlier Git fails if it is given their ids.
Result<std::string> WithoutLaterChecks(std::string option, env::ChildLauncher& children,
                                       const GitPlace& place, const std::stop_token& cancelled) {
  constexpr std::string_view kPrefix = "fsck.";
  std::istringstream variables(
      QUORATE_TRY(GitStep::Run(children, place, cancelled, {"help", "--config"}, "")));
  for (std::string line; std::getline(variables, line);) {
    if (!line.starts_with(kPrefix)) {
      continue;
    }
    const std::string id = line.substr(kPrefix.size());
    if (id != "skipList" &&
        std::ranges::count(git::kFsckMessages, id, &git::FsckMessage::id) == 0) {
      option += (option == "--strict" ? "=" : ",") + id + "=ignore";
    }
  }
  return option;
}

bool IsError(std::string_view line) {
  return line.starts_with("fatal: ") || line.starts_with("error: ");
}

// Progress lines end with CR or LF and have a percentage or a count.
bool IsProgress(std::string_view line) {
  return line.contains(" objects: ") || line.contains(" deltas: ") || line.contains("Checking");
}

// Git ends each object that it holds in memory with a zero byte.
std::uint64_t WithTerminator(std::uint64_t object_bytes) {
  return object_bytes + 1;
}

// Returns the size of the largest object that the process may hold in memory. Without this limit a
// few bytes could inflate to more than the memory has. Large blobs are streamed and not
// held.
std::uint64_t HeldObjectMax(const ObjectStoreOptions& options) {
  return std::min<std::uint64_t>(
      {options.object_bytes_max, options.allocation_bytes_max, 4ULL << 30});
}

// Returns how much the process may allocate at once (GIT_ALLOC_LIMIT). That must be enough for one
// object and for its tables, which take up to 64 bytes for each object of the pack.
std::uint64_t AllocationMax(const ObjectStoreOptions& options, std::uint32_t objects) {
  constexpr std::uint64_t kTableBytes = 128;
  constexpr std::uint64_t kOtherBytes = 1 << 20;
  return std::max(WithTerminator(HeldObjectMax(options)), objects * kTableBytes + kOtherBytes);
}

// Joins the lines into one short message. The first errors give the cause, so the end is cut.
std::string Shorten(std::string_view errors) {
  std::string message;
  while (!errors.empty()) {
    std::string_view line = TakeLine(errors);
    if (IsError(line)) {
      line.remove_prefix(7);
    }
    if (message.size() + line.size() < kErrorTextBytesMax && !line.empty()) {
      message += (message.empty() ? "" : "; ") + std::string(line);
    }
  }
  return message;
}

}  // namespace

IndexPack::IndexPack(StoreContext& context, std::string directory, OnProgress on_progress)
    : context_(context), directory_(std::move(directory)), on_progress_(std::move(on_progress)) {
}

IndexPack::~IndexPack() {
  EndChild();
  // If this fails, the next ObjectStore::Open() removes the directory.
  static_cast<void>(context_.files.RemoveAll(directory_));
}

Result<std::unique_ptr<IndexPack>> IndexPack::Create(StoreContext& context,
                                                     OnProgress on_progress) {
  std::unique_ptr<IndexPack> self(new IndexPack(
      context, context.incoming() + "/" + RandomName(context.random), std::move(on_progress)));
  QUORATE_TRY(context.Prepare());
  QUORATE_TRY(context.files.CreateDirectories(self->objects() + "/pack"));
  return self;
}

Result<std::unique_ptr<IndexPack>> IndexPack::Of(StoreContext& context,
                                                 const git::CompletedPack& completed, Heads heads) {
  std::unique_ptr<IndexPack> self = QUORATE_TRY(Create(context, nullptr));
  const std::string_view pack = completed.pack;
  self->base_ = self->objects() + "/pack/pack-" +
                HexEncode(pack.substr(pack.size() - git::RawSize(context.format)));
  QUORATE_TRY(context.files.WriteFile(self->pack_path(), pack));
  QUORATE_TRY(context.files.WriteFile(self->index_path(), completed.index));
  self->heads_ = std::move(heads);
  self->OpenReader();
  return self;
}

Result<std::unique_ptr<IndexPack>> IndexPack::Start(StoreContext& context, Checks checks,
                                                    std::uint32_t objects, OnProgress on_progress,
                                                    std::stop_token cancelled,
                                                    const git::FsckLevels& levels) {
  std::unique_ptr<IndexPack> self = QUORATE_TRY(Create(context, std::move(on_progress)));
  std::vector<std::string> arguments = {"index-pack", "--stdin", "--fix-thin"};
  GitPlace place = self->Place();
  if (checks != Checks::kNone) {
    const std::string strict = QUORATE_TRY(
        WithoutLaterChecks(levels.IndexPackOption(), context.children, place, cancelled));
    arguments.insert(arguments.end(), {"-v", strict});
    GitPlace store = QUORATE_TRY(context.ForGit());
    self->hold_ = std::move(store.hold);
    place.alternates = {std::move(store.objects)};
  }
  if (checks == Checks::kStrict) {
    arguments.push_back("--max-input-size=" + std::to_string(context.options.pack_bytes_max));
    const auto streamed =
        std::min<std::uint64_t>(context.options.allocation_bytes_max / 8, 512 << 20);
    arguments.insert(arguments.begin(),
                     {"-c", "core.bigFileThreshold=" + std::to_string(streamed)});
    self->allocation_max_ = AllocationMax(context.options, objects);
    place.allocation_max = self->allocation_max_;
  }
  self->child_ = QUORATE_TRY(context.children.Launch(GitChild(place, std::move(arguments))));
  self->child_->OnStderr([raw = self.get()](std::string_view said) { raw->TakeIn(said); });
  self->cancelled_ = std::move(cancelled);
  self->kill_.emplace(self->cancelled_, [child = self->child_.get()] { child->Kill(); });
  return self;
}

void IndexPack::EndChild() {
  kill_.reset();  // Waits for a kill that is running.
  child_.reset();
  hold_.reset();
}

GitPlace IndexPack::Place() const {
  return {context_.git_dir(), objects(), {}, 0};
}

Status IndexPack::Write(std::string_view bytes) {
  Status written = child_->Write(bytes);
  if (!written && written.error().code() == Code::kUnavailable) {
    // The process closed its input. If it failed, Finish() returns the reason. Otherwise it read a
    // whole pack, and there are bytes after it.
    QUORATE_TRY(Finish());
    return TrailingBytes();
  }
  if (head_.size() < git::kPackHeaderSize) {
    head_ += bytes.substr(0, git::kPackHeaderSize - head_.size());
  }
  written_ += bytes.size();
  return written;
}

Status IndexPack::Finish() {
  child_->CloseStdin();
  std::string answer;
  while (true) {
    const std::string bytes = QUORATE_TRY(child_->ReadStdout(4096));
    if (bytes.empty()) {
      break;
    }
    answer += bytes.substr(0, kErrorTextBytesMax);
  }
  const int status = QUORATE_TRY(child_->Wait());
  QUORATE_TRY(child_->ReadStderr(0));
  TakeIn("\n");
  EndChild();
  if (status != 0) {
    if (git::Complains(errors_, git::Complaint::kObjectRepeated)) {
      QUORATE_TRY(KeepRepeats());
    }
    return Failure(status);
  }
  // The output is "pack\t<hex>\n", followed by input that the process read beyond the end of the
  // pack.
  const std::size_t tab = answer.find('\t');
  const std::size_t end = tab + 1 + git::HexSize(context_.format);
  if (tab == std::string::npos || answer.size() <= end) {
    return Error(Code::kInternal, "git index-pack said: " + Printable(answer));
  }
  base_ = objects() + "/pack/pack-" + answer.substr(tab + 1, git::HexSize(context_.format));
  QUORATE_TRY(CheckEnd(std::string_view(answer).substr(end + 1)));
  QUORATE_TRY(CheckEntries());
  QUORATE_TRY(CheckAddedBases());
  OpenReader();
  return Ok();
}

void IndexPack::OpenReader() {
  packed_ = std::make_unique<PackedObjects>(objects() + "/pack", context_.format, context_.files,
                                            *context_.cache);
  reader_ = std::make_unique<ObjectReader>(nullptr, nullptr, *packed_, nullptr);
}

Status IndexPack::ForEachObject(const PackReceiver::OnObject& visit) const {
  if (!heads_) {
    return ForEachObjectIn(Place(), context_.format, context_.children, cancelled_, visit);
  }
  for (const auto& [id, head] : *heads_) {
    QUORATE_TRY(visit(id, head.type, head.size));
  }
  return Ok();
}

// In the order of the pack, in which a delta is near its base.
Result<std::vector<git::ObjectId>> IndexPack::FindPossiblePointers() const {
  std::vector<git::ObjectId> ids(possible_pointers_.size());
  if (heads_) {
    for (const auto& [id, head] : *heads_) {
      if (head.type == git::ObjectType::kBlob && git::HasSizeOfLfsPointer(head.size)) {
        ids.push_back(id);
      }
    }
    return ids;
  }
  const auto file = QUORATE_TRY(env::MappedFile::Open(index_path()));
  const std::optional<git::PackIndex> index = git::PackIndex::Parse(context_.format, file->bytes());
  for (std::uint32_t position = 0; index && position < index->names().count(); ++position) {
    const std::uint64_t offset = index->OffsetAt(position);
    const auto found = std::ranges::lower_bound(possible_pointers_, offset);
    if (found != possible_pointers_.end() && *found == offset) {
      ids[static_cast<std::size_t>(found - possible_pointers_.begin())] =
          index->names().At(position);
    }
  }
  if (!index || file->failed()) {
    return Error(Code::kInternal, "the index of the pack cannot be read");
  }
  return ids;
}

Status IndexPack::ForEachLfsPointer(const OnLfsPointerBlob& visit) const {
  QUORATE_CHECK(heads_ || allocation_max_ > 0);
  for (const git::ObjectId& id : QUORATE_TRY(FindPossiblePointers())) {
    if (cancelled_.stop_requested()) {
      return Error(Code::kCancelled, "the push was cancelled");
    }
    // A small blob may be a delta of a large one, so there is no limit.
    const std::optional<SharedObject> object =
        QUORATE_TRY(reader_->FindQuickly(id, std::numeric_limits<std::uint64_t>::max()));
    const std::optional<git::LfsPointer> pointer = object && object->type == git::ObjectType::kBlob
                                                       ? git::ParseLfsPointer(object->content)
                                                       : std::nullopt;
    QUORATE_TRY(pointer ? visit(*pointer, id) : Ok());
  }
  return Ok();
}

// Finds the refused pack, which git leaves under its temporary name.
Status IndexPack::KeepRepeats() {
  const std::string packs = objects() + "/pack/";
  for (const std::string& name : QUORATE_TRY(context_.files.List(packs))) {
    if (name.starts_with("tmp_pack_")) {
      base_ = packs + "pack-repeats";
      QUORATE_TRY(context_.files.Rename(packs + name, pack_path()));
      QUORATE_TRY(CheckEnd({}));
      holds_repeats_ = true;
    }
  }
  return Ok();
}

// Refuses bytes after the pack, which git accepts. Some of them may have stayed in the pipe. Then
// the pack is smaller than what was written, unless git added bases to it.
Status IndexPack::CheckEnd(std::string_view beyond) const {
  const std::string head =
      QUORATE_TRY(context_.files.ReadRange(pack_path(), 0, git::kPackHeaderSize));
  const std::uint64_t size = QUORATE_TRY(context_.files.FileSize(pack_path()));
  if (!beyond.empty() || (head == head_ && size != written_)) {
    return TrailingBytes();
  }
  return Ok();
}

// Git accepts entries that the server cannot read. It also enforces only a coarser limit of sizes (AllocationMax()), and
// none for large blobs, which it does not hold in memory. A pack that a server has accepted before stays accepted.
Status IndexPack::CheckEntries() {
  if (allocation_max_ == 0) {
    return Ok();
  }
  // After this position come the bases that git added from the store.
  const IndexedPackFiles files{
      .pack = pack_path(), .index = index_path(), .end = written_ - git::RawSize(context_.format)};
  const auto note = [this](std::uint64_t offset, std::uint64_t size) {
    if (git::HasSizeOfLfsPointer(size)) {
      possible_pointers_.push_back(offset);
    }
  };
  const std::uint64_t largest =
      QUORATE_TRY(ReadEntryHeads(context_.format, files, cancelled_, note));
  std::ranges::sort(possible_pointers_);
  const std::uint64_t object_max = context_.options.object_bytes_max;
  return largest <= object_max ? Ok() : Status(TooLarge(object_max));
}

Status IndexPack::CheckAddedBases() const {
  if (!context_.dropped.any()) {
    return Ok();
  }
  const auto file = QUORATE_TRY(env::MappedFile::Open(index_path()));
  const std::optional<git::PackIndex> index = git::PackIndex::Parse(context_.format, file->bytes());
  const std::uint64_t added_from = written_ - git::RawSize(context_.format);
  for (std::uint32_t position = 0; index && position < index->names().count(); ++position) {
    const git::ObjectId id = index->names().At(position);
    if (index->OffsetAt(position) >= added_from && context_.dropped.Contains(id)) {
      return Error(Code::kInvalidArgument, "did not receive expected object " + id.ToHex());
    }
  }
  return index && !file->failed()
             ? Ok()
             : Status(Error(Code::kInternal, "the index of the pack cannot be read"));
}

void IndexPack::TakeIn(std::string_view said) {
  for (const char c : said) {
    line_ += c;
    if (c != '\n' && c != '\r') {
      continue;
    }
    if (line_.starts_with("warning: object ")) {
      warnings_.Add(std::string_view(line_).substr(0, line_.size() - 1));
    } else if (IsProgress(line_)) {
      if (on_progress_) {
        on_progress_(line_);
      }
    } else if (line_.size() > 1 && errors_.size() + line_.size() < kErrorBytesMax) {
      errors_ += line_;
    }
    line_.clear();
  }
  if (line_.size() > kErrorBytesMax) {
    line_.clear();
  }
}

Error IndexPack::Failure(int status) const {
  if (cancelled_.stop_requested()) {
    return {Code::kCancelled, "the push was cancelled"};
  }
  std::string message = Shorten(errors_);
  if (git::Complains(message, git::Complaint::kDiskIsFull)) {
    return {Code::kResourceExhausted, "the disk is full"};
  }
  // Git has read a damaged object of the store. Its message would blame the push, and show a path of the server.
  if (git::Complains(errors_, git::Complaint::kStoredObjectDamaged)) {
    return {Code::kCorruption,
            "an object that this node has stored is damaged; `quorate repo fsck` names it"};
  }
  if (git::Complains(message, git::Complaint::kObjectTooLarge)) {
    return TooLarge(HeldObjectMax(context_.options));
  }
  if (status > 128) {
    return {Code::kResourceExhausted,
            "git index-pack was ended by signal " + std::to_string(status - 128)};
  }
  return {
      Code::kInvalidArgument,
      message.empty() ? "git index-pack failed with status " + std::to_string(status) : message};
}

}  // namespace quorate::objects::internal
