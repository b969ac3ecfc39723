#include "archive/write/repository_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>

#include "archive/contents/pack_plan.h"
#include "archive/contents/removals.h"
#include "archive/contents/timelines.h"
#include "archive/format/segment_chain.h"
#include "archive/write/fork_sharing.h"
#include "archive/write/lfs_writer.h"
#include "base/digest.h"
#include "txn/actors.h"
#include "txn/changes.h"
#include "txn/lfs_records.h"

namespace quorate::archive {
namespace {

constexpr std::size_t kMergedChangesMax = 100'000;

// Returns whether a reference ends with a value whose objects are gone.
bool EndsLacking(const Segment& segment) {
  std::map<std::string_view, bool> has;
  for (const txn::CommittedChange& change : segment.changes) {
    for (const txn::CommittedChange::Move& move : change.moves) {
      has[move.name] = segment.Has(move.after);
    }
  }
  return std::ranges::any_of(has, [](const auto& one) { return !one.second; });
}

}  // namespace

RepositoryWriter::RepositoryWriter(Deps deps)
    : deps_(std::move(deps)), partition_(deps_.stored.partition) {
}

Segment RepositoryWriter::NewSegment(std::uint32_t timeline, const Tip* before) const {
  Segment segment{
      .repository = std::string(deps_.stored.identity.NameInSegments(deps_.stored.name)),
      .format = deps_.repository.format()};
  segment.range.after = before == nullptr ? Lsn{} : before->lsn();
  segment.timeline = timeline;
  segment.since = before == nullptr ? 0 : before->head.since;
  segment.id = deps_.stored.identity.random;
  segment.follows = before == nullptr ? Predecessor() : before->link;
  return segment;
}

Result<bool> RepositoryWriter::WaitsForOrigin(const ArchivedState& archived_state) const {
  const cluster::RepositoryIdentity& fork = deps_.stored.identity;
  if (archived_state.tip() || !deps_.metadata.catalog.FindName(fork.forked_from)) {
    return false;
  }
  // The origin may have been empty, or have no replica here.
  const Result<cluster::StoredRepository> origin = deps_.repositories.ReadStored(fork.forked_from);
  return origin && QUORATE_TRY(FindStamp(*origin, fork.forked_at)) &&
         QUORATE_TRY(ListChain(deps_.files, fork.forked_from)).end() < fork.forked_at;
}

Result<bool> RepositoryWriter::Append(ArchivedState& archived_state) const {
  const Tip* const before = archived_state.tip() ? &*archived_state.tip() : nullptr;
  Segment segment = NewSegment(archived_state.timeline(), before);
  if (before == nullptr) {
    segment.since =
        QUORATE_TRY(FindSince(deps_.files, deps_.stored, archived_state, deps_.now_unix_micros));
    QUORATE_TRY(ShareWithOrigin(segment, SegmentName::Kind::kChanges));
  }
  Draft draft = QUORATE_TRY(ReadDraft(std::move(segment), deps_.segment_changes_max));
  draft.segment.lacking = QUORATE_TRY(FindRemoved(deps_.repository, draft.segment.changes));
  const bool all = draft.all;
  archived_state.Add(QUORATE_TRY(Write(std::move(draft), SegmentName::Kind::kChanges, before)));
  return all;
}

Status RepositoryWriter::ShareWithOrigin(Segment& segment, SegmentName::Kind kind) const {
  ForkSharing sharing({.files = deps_.files,
                       .metadata = deps_.metadata,
                       .repositories = deps_.repositories,
                       .repository = deps_.repository,
                       .stored = deps_.stored,
                       .now_unix_micros = deps_.now_unix_micros,
                       .cancelled = deps_.cancelled});
  ForkSharing::Shares shares =
      QUORATE_TRY(kind == SegmentName::Kind::kBase ? sharing.ForBase() : sharing.ForFirstSegment());
  segment.needs = std::move(shares.needs);
  segment.shared = std::move(shares.shared);
  return Ok();
}

// The changes after the beginning of `segment`.
Result<RepositoryWriter::Draft> RepositoryWriter::ReadDraft(Segment segment,
                                                            std::size_t changes_max) const {
  const txn::Snapshot& snapshot = deps_.stored.snapshot;
  const RepositoryId id = deps_.stored.id;
  segment.changes = QUORATE_TRY(txn::ReadChanges(
      snapshot, {.repository = id, .name = "", .acknowledged = segment.range.after}, changes_max));
  if (segment.changes.empty()) {
    return Error(Code::kInternal, "the repository has no change to archive");
  }
  segment.range.last = segment.changes.back().lsn;
  const bool more = QUORATE_TRY(snapshot.FindChangeAfter(id, segment.range.last)).has_value();
  for (const txn::CommittedChange& change : segment.changes) {
    std::vector<std::string> options = QUORATE_TRY(snapshot.PushOptionsOf(id, change.lsn));
    if (!options.empty()) {
      segment.push_options[change.lsn] = std::move(options);
    }
  }
  return Draft{.segment = std::move(segment), .all = !more};
}

Status RepositoryWriter::MergeSegments(const Tip& tip) const {
  const SegmentChain chain =
      QUORATE_TRY(ListChain(deps_.files, partition_, Storage::Sizes::kWanted));
  const std::optional<std::size_t> begin = chain.BeginOfMerge();
  if (!begin || chain.segments()[*begin].timeline != tip.name.timeline ||
      chain.segments()[*begin].range.last >= tip.lsn()) {
    return Ok();
  }
  // The first segment says what a fork shares. Any other one follows a segment.
  const SegmentName& other = chain.segments()[*begin == 0 ? 0 : *begin - 1];
  StoredSegment stored = QUORATE_TRY(ReadSegment(deps_.files, partition_, other));
  Segment segment = NewSegment(tip.name.timeline, nullptr);
  std::optional<Tip> before;
  if (*begin > 0) {
    before = Tip::Of(other, std::move(stored));
    segment = NewSegment(tip.name.timeline, &*before);
  } else {
    segment.since = stored.segment.since;
    segment.needs = std::move(stored.segment.needs);
    segment.shared = std::move(stored.segment.shared);
  }
  Draft draft = QUORATE_TRY(ReadDraft(std::move(segment), kMergedChangesMax));
  // A reader continues only where a segment begins.
  std::vector<txn::CommittedChange>& changes = draft.segment.changes;
  const auto ends_at = [](const SegmentName& name) { return name.range.last; };
  while (!draft.all && !changes.empty() &&
         std::ranges::count(chain.segments(), changes.back().lsn, ends_at) == 0) {
    changes.pop_back();
  }
  if (changes.empty() || changes.back().lsn <= chain.segments()[*begin].range.last) {
    return Ok();
  }
  draft.segment.range.last = changes.back().lsn;
  draft.segment.lacking = QUORATE_TRY(FindRemoved(deps_.repository, draft.segment.changes));
  QUORATE_TRY(Write(std::move(draft), SegmentName::Kind::kChanges, before ? &*before : nullptr));
  return Ok();
}

Status RepositoryWriter::WriteBase(const Tip& tip) const {
  const txn::Snapshot& snapshot = deps_.stored.snapshot;
  std::optional<txn::CommittedChange> state = QUORATE_TRY(FindStamp(deps_.stored, tip.lsn()));
  const std::optional<txn::RepositoryInfo> info =
      QUORATE_TRY(snapshot.FindRepository(deps_.stored.id));
  if (!state || !info) {
    return Error(Code::kNotFound, "the repository was deleted");
  }
  state->actor = txn::kActorOfBases;
  state->moves.push_back({.name = "HEAD", .before = std::nullopt, .after = info->head});
  QUORATE_TRY(snapshot.ForEachRef(deps_.stored.id, "", [&state](const txn::Ref& ref) {
    state->moves.push_back({.name = ref.name, .before = std::nullopt, .after = ref.value});
    return true;
  }));
  QUORATE_TRY(snapshot.ForEachConfig(deps_.stored.id, "", [&state](const git::ConfigEntry& entry) {
    state->configs.push_back({.name = entry.name, .before = {}, .after = entry.values});
    return true;
  }));
  QUORATE_TRY(snapshot.ForEachKey(
      txn::kLfsKeyPrefix, [&state](std::string_view key, std::string_view value) {
        state->lfs.push_back(
            {.key = std::string(key), .before = std::nullopt, .after = std::string(value)});
        return true;
      }));
  Segment segment = NewSegment(tip.name.timeline, &tip);
  segment.range = {.after = Lsn{}, .last = tip.lsn()};
  segment.changes = {*std::move(state)};
  if (!QUORATE_TRY(FindRemoved(deps_.repository, segment.changes)).empty()) {
    return Error(Code::kUnavailable, "objects are being removed");
  }
  QUORATE_TRY(deps_.shares ? ShareWithOrigin(segment, SegmentName::Kind::kBase) : Ok());
  QUORATE_TRY(
      Write({.segment = std::move(segment), .all = true}, SegmentName::Kind::kBase, nullptr));
  return Ok();
}

// The objects on which a segment may build.
Result<std::vector<git::ObjectId>> RepositoryWriter::FindArchived(const Draft& draft,
                                                                  const Tip* before) const {
  if (before == nullptr) {
    return draft.segment.shared;
  }
  if (!before->is_complete) {
    return before->values;
  }
  return ValuesBefore(draft.segment.changes, draft.all ? &deps_.stored.snapshot : nullptr,
                      deps_.stored.id);
}

// The value of the default branch `name` at the beginning of a segment, if the archive has its objects for certain.
Result<std::optional<git::ObjectId>> RepositoryWriter::FindArchivedValue(const std::string& name,
                                                                         const Draft& draft,
                                                                         const Tip* before) const {
  if (before == nullptr || name.empty()) {
    return std::optional<git::ObjectId>();
  }
  if (!before->is_complete) {
    return before->default_branch;
  }
  const auto id_of = [](const std::optional<txn::RefValue>& value) {
    return value && value->symref.empty() ? std::optional(value->id) : std::nullopt;
  };
  for (const txn::CommittedChange& change : draft.segment.changes) {
    const auto move = std::ranges::find(change.moves, name, &txn::CommittedChange::Move::name);
    if (move != change.moves.end()) {
      return id_of(move->before);
    }
  }
  const txn::Snapshot& snapshot = deps_.stored.snapshot;
  return id_of(QUORATE_TRY(draft.all ? snapshot.FindRef(deps_.stored.id, name)
                                     : snapshot.FindRefAt(deps_.stored.id, name, before->lsn())));
}

Result<Tip> RepositoryWriter::Write(Draft draft, SegmentName::Kind kind, const Tip* before) const {
  Segment& segment = draft.segment;
  SegmentName name{.range = segment.range,
                   .kind = kind,
                   .timeline = segment.timeline,
                   .written = std::max<std::int64_t>(deps_.now_unix_micros / 1'000'000, 1)};
  const LfsWriter lfs({.files = deps_.files,
                       .repository = deps_.repository,
                       .cancelled = deps_.cancelled,
                       .hashes_copies = deps_.hashes_lfs_copies,
                       .read_from_bucket = deps_.read_from_bucket});
  QUORATE_TRY(lfs.Write(segment, NameBeside(name, SegmentName::Kind::kClaim)));
  std::vector<git::ObjectId> archived = QUORATE_TRY(FindArchived(draft, before));
  // Most branches begin at the default branch. Without it, the pack may repeat the whole history.
  const auto info = QUORATE_TRY(deps_.stored.snapshot.FindRepository(deps_.stored.id));
  const std::string branch = info ? info->head.symref : "";
  std::optional<git::ObjectId> branch_value = QUORATE_TRY(FindArchivedValue(branch, draft, before));
  if (branch_value) {
    archived.push_back(*branch_value);
  }
  QUORATE_TRY(WritePack(segment, name, archived));
  branch_value = ArchivedValueAfter(segment, branch, branch_value);
  // Otherwise the references are those of a later change, or cannot be restored.
  if (draft.all && !EndsLacking(segment)) {
    segment.refs_digest = QUORATE_TRY(DigestOfRefs(deps_.stored.snapshot, deps_.stored.id));
  }
  const std::string bytes = segment.Encode();
  const std::string digest = DigestOfFile(bytes);
  name.tag = digest;
  QUORATE_TRY(deps_.files.Write(FolderOf(partition_) + name.ToString(), bytes));
  Tip tip = Tip::Of(
      name, {.segment = std::move(segment), .link = {.name = name.ToString(), .digest = digest}});
  tip.default_branch = branch_value;
  return tip;
}

// Another attempt writes other bytes, so it must not use this name.
SegmentName RepositoryWriter::NameBeside(SegmentName name, SegmentName::Kind kind) const {
  constexpr std::size_t kTagDigits = 16;
  name.kind = kind;
  name.tag = Sha256(deps_.metadata.meta.NewTransactionId().bytes).ToHex().substr(0, kTagDigits);
  return name;
}

Status RepositoryWriter::WritePack(Segment& segment, SegmentName name,
                                   const std::vector<git::ObjectId>& archived) const {
  objects::ObjectStore& objects = deps_.repository.objects();
  const PackPlan plan = QUORATE_TRY(PlanPack(objects, segment, archived));
  if (!segment.shared.empty()) {
    segment.shared = plan.known;
  }
  if (segment.shared.empty()) {
    segment.needs.clear();
  }
  if (plan.tips.empty()) {
    return Ok();
  }
  segment.pack_file = NameBeside(std::move(name), SegmentName::Kind::kPack).ToString();
  Sha256Hasher hasher;
  const auto estimate = [&objects]() -> Result<std::uint64_t> {
    return QUORATE_TRY(objects.Measure()).bytes;
  };
  QUORATE_TRY(deps_.files.WriteLarge(
      FolderOf(partition_) + segment.pack_file, estimate, [&](const ArchiveFiles::Append& append) {
        const auto sink = [&](std::string_view bytes) {
          hasher.Update(bytes);
          return append(bytes);
        };
        return objects.WritePack(plan.tips, plan.known, sink, deps_.cancelled);
      }));
  segment.pack_digest = hasher.Finish().ToHex();
  return Ok();
}

}  // namespace quorate::archive
