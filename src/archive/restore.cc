#include "archive/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>

#include "access/records.h"
#include "archive/archiver.h"
#include "archive/segment.h"
#include "archive/server_records.h"
#include "base/digest.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

constexpr std::string_view kRepositoryKeys = "repository/";
constexpr std::string_view kProgressKey = "restore/progress";  // In the new repository's partition.
constexpr std::size_t kKeysAtOnce = 1000;

Error Damaged(const std::string& file, std::string_view what) {
  return Error(Code::kCorruption, fmt::format("{}: {}", file, what));
}

// Webhooks and scripts hear of what follows their creation. That must not be what was restored.
Status BeginNow(const access::Key& key, std::int64_t now_unix_micros, std::string& value) {
  if (key.kind == access::Key::Kind::kWebhook) {
    access::Webhook webhook = QUORATE_TRY(access::DecodeWebhook(value));
    webhook.created_unix_micros = now_unix_micros;
    value = access::Encode(webhook);
  } else if (key.kind == access::Key::Kind::kScript) {
    access::Script script = QUORATE_TRY(access::DecodeScript(value));
    script.created_unix_micros = now_unix_micros;
    value = access::Encode(script);
  }
  return Ok();
}

class Restorer {
 public:
  Restorer(const ArchiveFiles& files, const ArchivedRepository& archived, const Until& until,
           cluster::Repository& repository, const std::function<void(std::string_view)>& on_step)
      : files_(files),
        archived_(archived),
        until_(until),
        repository_(repository),
        on_step_(on_step) {}

  // Meanwhile the repository has objects that no reference needs yet.
  Restored Run() {
    restored_.end = Mark("1");
    if (restored_.end) {
      restored_.end = ApplyAll();
      const Status marked = Mark(std::nullopt);
      restored_.end = restored_.end ? marked : restored_.end;
    }
    return restored_;
  }

 private:
  Status Mark(std::optional<std::string> value) {
    txn::TransactionOptions options;
    options.actor = "quorate";
    txn::Transaction transaction =
        QUORATE_TRY(repository_.transactions().Begin(std::move(options)));
    QUORATE_TRY(
        transaction.StageKey(std::string(cluster::kRestoreKey), std::nullopt, std::move(value)));
    QUORATE_TRY(txn::AwaitCommit(repository_.transactions(), std::move(transaction)));
    return Ok();
  }

  Status ApplyAll() {
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository_.transactions()));
    progress_ = QUORATE_TRY(snapshot.FindKey(kProgressKey));
    std::istringstream(progress_.value_or("0 0 0")) >> restored_.changes >> restored_.last.value >>
        restored_.unix_micros;
    const std::vector<SegmentRange> ranges = QUORATE_TRY(ListSegments(files_, archived_.partition));
    bool more = true;
    while (more && !ended_) {
      more = QUORATE_TRY(ApplyNext(ranges));
      on_step_(fmt::format("{}: {} pushes\r", archived_.name, restored_.changes));
    }
    return Ok();
  }

  // Applies the longest segment that goes on from here, or a shorter one if that is damaged. False: there is none.
  Result<bool> ApplyNext(const std::vector<SegmentRange>& ranges) {
    std::vector<SegmentRange> next;
    bool more = false;
    for (const SegmentRange& range : ranges) {
      more = more || range.last > restored_.last;
      if (range.last > restored_.last && range.after <= restored_.last) {
        next.push_back(range);
      }
    }
    if (next.empty() && more) {
      return Damaged(FolderOf(archived_.partition),
                     fmt::format("the changes after {} are missing", restored_.last.value));
    }
    std::ranges::sort(next, std::greater(), &SegmentRange::last);
    std::optional<Error> damage;
    for (const SegmentRange& range : next) {
      const Result<Segment> segment = ReadSegment(range);
      // A shorter one does not have the objects of so many later pushes.
      if (segment && &range != &next.back() && !segment->changes.empty() &&
          IsLater(segment->changes.back())) {
        continue;
      }
      Status applied = segment ? Apply(NameOf(range), *segment) : Status(segment.error());
      if (applied) {
        return true;
      }
      if (!damage) {
        damage = std::move(applied).error();
      }
    }
    return damage ? Result<bool>(*std::move(damage)) : false;
  }

  bool IsLater(const txn::CommittedChange& change) const {
    return change.time_unix_micros > until_.unix_micros || change.lsn > until_.lsn;
  }

  std::string NameOf(const SegmentRange& range) const {
    return FolderOf(archived_.partition) + range.ToString() + std::string(kSegmentEnding);
  }

  Result<Segment> ReadSegment(const SegmentRange& range) const {
    const std::string bytes = QUORATE_TRY(files_.Read(NameOf(range)));
    Result<Segment> decoded = Segment::Decode(bytes);
    return decoded ? std::move(decoded)
                   : Result<Segment>(Damaged(NameOf(range), decoded.error().message()));
  }

  Status Apply(const std::string& file, const Segment& segment) {
    // The next pack may build on objects of the last one.
    QUORATE_TRY(txn::AwaitSnapshot(repository_.transactions()));
    peeled_.clear();
    std::unique_ptr<git::QuarantinedPack> pack =
        segment.pack_file.empty() ? nullptr : QUORATE_TRY(ReadPack(segment));
    for (const txn::CommittedChange& change : segment.changes) {
      if (IsLater(change)) {
        ended_ = true;
        return Ok();
      }
      if (change.lsn > restored_.last) {
        QUORATE_TRY(Commit(change, pack));
      }
    }
    return CheckRefs(file, segment);
  }

  Result<std::unique_ptr<git::QuarantinedPack>> ReadPack(const Segment& segment) {
    const std::string file = FolderOf(archived_.partition) + segment.pack_file;
    // What was accepted once is accepted again.
    const std::unique_ptr<git::PackReceiver> receiver =
        repository_.objects().NewReceiver({}, {.fsck_objects = false, .changes = {}});
    Sha256Hasher hasher;
    Status written;
    QUORATE_TRY(files_.Read(file, [&](std::string_view piece) -> Status {
      hasher.Update(piece);
      written = written ? receiver->Write(piece) : written;
      return Ok();
    }));
    if (hasher.Finish().ToHex() != segment.pack_digest) {
      return Damaged(file, "its bytes have changed");
    }
    QUORATE_TRY(Status(written));
    std::unique_ptr<git::QuarantinedPack> pack = QUORATE_TRY(receiver->Finish());
    // Before the pack moves to another place, where the receiver does not find it.
    for (const txn::CommittedChange& change : segment.changes) {
      for (const txn::CommittedChange::Move& move : change.moves) {
        if (move.after && move.after->symref.empty()) {
          QUORATE_TRY(NotePeeled(move.after->id, receiver->Resolve(move.after->id)));
        }
      }
    }
    QUORATE_TRY(pack->Persist());
    return pack;
  }

  // Takes the pack of the segment for the first change.
  Status Commit(const txn::CommittedChange& change, std::unique_ptr<git::QuarantinedPack>& pack) {
    txn::TransactionManager& transactions = repository_.transactions();
    if (!change.configs.empty()) {
      // The archive does not have their old values to compare with. So the snapshot must have the last change.
      QUORATE_TRY(txn::AwaitSnapshot(transactions));
    }
    txn::TransactionOptions options;
    options.actor = change.actor;
    options.id = change.transaction_id;
    txn::Transaction transaction = QUORATE_TRY(transactions.Begin(std::move(options)));
    // With each change, so that another attempt goes on behind it.
    const std::string progress =
        fmt::format("{} {} {}", restored_.changes + 1, change.lsn.value, change.time_unix_micros);
    QUORATE_TRY(transaction.StageKey(std::string(kProgressKey), progress_, progress));
    if (pack != nullptr && pack->record().objects > 0) {
      QUORATE_TRY(transaction.StagePack(repository_.id(), std::move(pack)));
    }
    for (const txn::CommittedChange::Move& move : change.moves) {
      if (move.name == "HEAD") {
        txn::RefValue head = QUORATE_TRY(ValueOf(move.after));
        QUORATE_TRY(transaction.StageHead(repository_.id(), std::move(head), move.before));
        continue;
      }
      txn::RefUpdate update{.repository = repository_.id(),
                            .name = move.name,
                            // The snapshot may be older than the last change.
                            .expected = txn::RefUpdate::Expectation{.value = move.before},
                            .value = std::nullopt};
      if (move.after) {
        update.value = QUORATE_TRY(ValueOf(move.after));
      }
      QUORATE_TRY(transaction.StageRef(std::move(update)));
    }
    for (const txn::CommittedChange::ConfigMove& move : change.configs) {
      QUORATE_TRY(transaction.StageConfig(repository_.id(), move.name, std::nullopt, move.after));
    }
    QUORATE_TRY(txn::AwaitCommit(transactions, std::move(transaction)));
    progress_ = progress;
    restored_.changes += 1;
    restored_.last = change.lsn;
    restored_.unix_micros = change.time_unix_micros;
    return Ok();
  }

  Status NotePeeled(const git::ObjectId& id, const Result<git::PackReceiver::Target>& target) {
    if (!target) {
      return Damaged(FolderOf(archived_.partition),
                     fmt::format("object {} is missing", id.ToHex()));
    }
    peeled_[id] = target->peeled;
    return Ok();
  }

  // With what an annotated tag names, which an archive does not repeat.
  Result<txn::RefValue> ValueOf(const std::optional<txn::RefValue>& archived) {
    txn::RefValue value = archived.value_or(txn::RefValue());
    if (value.symref.empty()) {
      if (!peeled_.contains(value.id)) {
        QUORATE_TRY(NotePeeled(value.id, repository_.objects().Resolve(value.id)));
      }
      value.peeled = peeled_.at(value.id);
    }
    return value;
  }

  Status CheckRefs(const std::string& file, const Segment& segment) {
    if (segment.refs_digest.empty()) {
      return Ok();
    }
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository_.transactions()));
    const std::string digest = QUORATE_TRY(DigestOfRefs(snapshot, repository_.id()));
    return digest == segment.refs_digest
               ? Ok()
               : Status(Damaged(file, "the references are not what they were"));
  }

  const ArchiveFiles& files_;
  const ArchivedRepository& archived_;
  const Until& until_;
  cluster::Repository& repository_;
  const std::function<void(std::string_view)>& on_step_;
  std::map<git::ObjectId, std::optional<git::ObjectId>> peeled_;  // Of the segment under way.
  Restored restored_;
  std::optional<std::string> progress_;  // The stored form of restored_.
  bool ended_ = false;
};

}  // namespace

Result<std::vector<ArchivedRepository>> ListRepositories(const ArchiveFiles& files,
                                                         const Until& until) {
  std::vector<ArchivedRepository> repositories;
  for (const auto& [key, value] : QUORATE_TRY(LoadServerRecords(files, until.unix_micros))) {
    if (!key.starts_with(kRepositoryKeys)) {
      continue;
    }
    const auto record = QUORATE_TRY(cluster::CatalogRecord::Decode(value));
    if (record.state != cluster::CatalogRecord::State::kDeleting) {
      repositories.push_back({.name = key.substr(kRepositoryKeys.size()),
                              .partition = record.partition,
                              .format = record.format,
                              .default_branch = record.default_branch});
    }
  }
  return repositories;
}

Status CheckUntil(const ArchiveFiles& files, const ArchivedRepository& archived,
                  const Until& until) {
  const std::vector<SegmentRange> ranges = QUORATE_TRY(ListSegments(files, archived.partition));
  const auto first = std::ranges::min_element(
      ranges, {}, [](const SegmentRange& range) { return std::pair(range.after, range.last); });
  if (first == ranges.end()) {
    return Ok();
  }
  const Lsn last = std::ranges::max(ranges, {}, &SegmentRange::last).last;
  if (until.lsn != Until().lsn && until.lsn > last) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the archive has {} up to entry {}", archived.name, last.value));
  }
  const std::string file =
      FolderOf(archived.partition) + first->ToString() + std::string(kSegmentEnding);
  const std::string bytes = QUORATE_TRY(files.Read(file));
  const Segment segment = QUORATE_TRY(Segment::Decode(bytes));
  const bool later =
      !segment.changes.empty() && (segment.changes.front().time_unix_micros > until.unix_micros ||
                                   segment.changes.front().lsn > until.lsn);
  return later ? Status(Error(Code::kInvalidArgument,
                              fmt::format("the first change of {} is later: entry {}",
                                          archived.name, segment.changes.front().lsn.value)))
               : Ok();
}

Restored RestoreRepository(const ArchiveFiles& files, const ArchivedRepository& archived,
                           const Until& until, cluster::Repository& repository,
                           const SkipChanges& skip,
                           const std::function<void(std::string_view)>& on_step) {
  Restored restored;
  restored.end = skip(Lsn{std::numeric_limits<std::uint64_t>::max()});
  if (!restored.end) {
    return restored;
  }
  restored = Restorer(files, archived, until, repository, on_step).Run();
  const Result<txn::Snapshot> now = txn::AwaitSnapshot(repository.transactions());
  const Status told = now ? skip(now->lsn()) : Status(now.error());
  if (!told && restored.end) {
    restored.end = told;
  }
  return restored;
}

Status RestoreAccess(const ArchiveFiles& files, const Until& until, cluster::Node& node,
                     std::int64_t now_unix_micros) {
  ServerRecords records = QUORATE_TRY(LoadServerRecords(files, until.unix_micros));
  std::erase_if(records, [](const auto& record) { return !access::ParseKey(record.first); });
  for (auto& [key, value] : records) {
    QUORATE_TRY(BeginNow(*access::ParseKey(key), now_unix_micros, value));
  }
  while (!records.empty()) {
    txn::TransactionOptions options;
    options.actor = "quorate";
    txn::Transaction transaction = QUORATE_TRY(node.meta().Begin(std::move(options)));
    for (std::size_t i = 0; i < kKeysAtOnce && !records.empty(); ++i) {
      auto record = records.extract(records.begin());
      QUORATE_TRY(transaction.StageKey(record.key(), std::nullopt, std::move(record.mapped())));
    }
    QUORATE_TRY(txn::AwaitCommit(node.meta(), std::move(transaction)));
  }
  return Ok();
}

}  // namespace quorate::archive
