#include "cluster/meta/catalog.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "access/mirrors.h"
#include "access/records.h"
#include "access/renaming.h"
#include "base/bytes.h"
#include "base/check.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/meta/descriptors.h"
#include "cluster/meta/event_feed.h"
#include "cluster/meta/interim_name.h"
#include "cluster/meta/other_spellings.h"
#include "txn/run_transaction.h"
#include "txn/usage.h"

namespace quorate::cluster {
namespace {

constexpr std::uint64_t kReservedIds = 64;  // At once, so that not every creation writes the key.
constexpr std::string_view kDeletedForkKeys = "deleted-fork/";

std::string NameKey(std::string_view name) {
  return std::string(kRepositoryKeyPrefix).append(name);
}

std::string KeyOfDeletedFork(PartitionId fork) {
  return fmt::format("{}{}", kDeletedForkKeys, fork.value);
}

// 0 if the text is no decimal number.
PartitionId ParsePartitionId(std::string_view text) {
  PartitionId id;
  std::from_chars(text.data(), text.data() + text.size(), id.value);
  return id;
}

std::string EncodeId(PartitionId id) {
  std::string bytes;
  AppendBigEndian64(bytes, id.value);
  return bytes;
}

std::optional<std::string> Encoded(const std::optional<CatalogRecord>& record) {
  return record ? std::optional(record->Encode()) : std::nullopt;
}

// The key must have this value (or not exist) at commit.
using Expectation = std::optional<std::optional<std::string>>;
Expectation Expect(const std::optional<CatalogRecord>& record) {
  return Expectation(std::in_place, Encoded(record));
}

// The transaction conflicts with a rename that makes it a former name.
Status StageTakingOfName(txn::Transaction& transaction, const std::string& name, bool reuses_name) {
  const std::string key = access::KeyOfFormerName(name).Encode();
  if (!QUORATE_TRY(transaction.FindKey(key))) {
    return Ok();
  }
  return reuses_name ? transaction.StageKey(key, std::nullopt, std::nullopt)
                     : Status(access::FormerNameInUse(name));
}

// Unlike other settings, mirrors must not pass to the next repository of this name.
Status StageRemovalOfMirrors(txn::Transaction& transaction, const std::string& name) {
  const std::string key = access::KeyOfMirrors(name).Encode();
  return QUORATE_TRY(transaction.FindKey(key))
             ? transaction.StageKey(key, std::nullopt, std::nullopt)
             : Ok();
}

// The catalog in memory takes its own changes before they are applied.
txn::RunOptions CatalogRun() {
  return {.isolation = txn::Isolation::kSerializable, .is_tentative = true, .awaits_apply = false};
}

Result<std::uint64_t> CountOtherRepositories(txn::Transaction& transaction, std::string_view scope,
                                             const std::string& name) {
  std::uint64_t count = 0;
  QUORATE_TRY(transaction.ForEachKey(
      NameKey(scope == access::kEverything ? "" : scope),
      [&](std::string_view key, std::string_view value) {
        const Result<CatalogRecord> record = CatalogRecord::Decode(value);
        const bool is_deleted = record && record->state == CatalogRecord::State::kDeleting;
        count += is_deleted || key.substr(kRepositoryKeyPrefix.size()) == name ? 0 : 1;
        return true;
      }));
  return count;
}

// A hidden repository may never appear, and the successor of one with another object format is not new.
Status StageEventOfCreation(const EventFeed& events, txn::Transaction& transaction,
                            const std::string& name, const CatalogRecord& record,
                            const NameRules& rules) {
  const bool is_fork = record.identity.forked_from != PartitionId{};
  const access::Event event{.type = "repository.created",
                            .author = rules.author,
                            .scope = name,
                            .source = rules.source,
                            .partition = record.partition,
                            .details = fmt::format(R"({{"object_format":"{}","by":"{}"}})",
                                                   git::FormatName(record.format),
                                                   rules.is_restored ? "restore"
                                                   : is_fork         ? "fork"
                                                                     : "creation")};
  if (!NameToTakeOver(name, record).empty()) {
    return Ok();
  }
  return record.is_unfinished_fork() ? events.StageHeld(transaction, record.partition, event)
                                     : events.Stage(transaction, event);
}

}  // namespace

PartitionId FindOriginOfDeletedFork(const std::map<std::string, std::string>& keys,
                                    PartitionId fork) {
  const auto found = keys.find(KeyOfDeletedFork(fork));
  return found == keys.end() ? PartitionId{} : ParsePartitionId(found->second);
}

Status CheckRepositoryCount(txn::Transaction& transaction, const std::string& name,
                            const std::string& former) {
  for (const std::string_view scope : access::ScopesCovering(name)) {
    if (!access::IsPrefix(scope) || (!former.empty() && access::Covers(scope, former))) {
      continue;
    }
    const auto stored = QUORATE_TRY(transaction.FindKey(access::KeyOfQuota(scope).Encode()));
    const auto limit = QUORATE_TRY(access::DecodeQuota(stored.value_or(""))).repositories;
    if (!limit) {
      continue;
    }
    const std::uint64_t count = QUORATE_TRY(CountOtherRepositories(transaction, scope, name));
    if (count >= *limit) {
      return txn::QuotaRefusal(
          fmt::format("the number of repositories in {} is limited to {}, and it has {}. Delete "
                      "one, or ask an administrator",
                      scope, *limit, count));
    }
  }
  return Ok();
}

Catalog::Catalog(env::Strand& strand, Observer observer)
    : strand_(strand), observer_(std::move(observer)) {
}

Result<std::vector<std::pair<std::string, CatalogRecord>>> ReadCatalog(const txn::Snapshot& meta) {
  std::vector<std::pair<std::string, CatalogRecord>> records;
  Status decoded;
  const auto visit = [&](std::string_view key, std::string_view value) {
    Result<CatalogRecord> record = CatalogRecord::Decode(value);
    if (!record) {
      decoded = std::move(record).error().Wrap(Printable(key));
      return false;
    }
    records.emplace_back(key.substr(kRepositoryKeyPrefix.size()), *std::move(record));
    return true;
  };
  QUORATE_TRY(meta.ForEachKey(kRepositoryKeyPrefix, visit));
  QUORATE_TRY(decoded);
  return records;
}

Result<std::optional<CatalogRecord>> ReadRecord(const txn::Snapshot& meta,
                                                const std::string& name) {
  const std::optional<std::string> stored = QUORATE_TRY(meta.FindKey(NameKey(name)));
  return stored ? std::optional(QUORATE_TRY(CatalogRecord::Decode(*stored))) : std::nullopt;
}

Status StageNextPartition(txn::Transaction& transaction, PartitionId at_least) {
  const std::optional<std::string> stored = QUORATE_TRY(transaction.FindKey(kNextPartitionKey));
  return stored >= EncodeId(at_least)
             ? Ok()
             : transaction.StageKey(std::string(kNextPartitionKey),
                                    Expectation(std::in_place, stored), EncodeId(at_least));
}

Status DeclareNameRead(txn::Transaction& transaction, PartitionId partition,
                       const std::string& name) {
  const std::optional<std::string> stored = QUORATE_TRY(transaction.FindKey(NameKey(name)));
  const CatalogRecord record =
      stored ? QUORATE_TRY(CatalogRecord::Decode(*stored)) : CatalogRecord();
  if (record.partition != partition || record.state == CatalogRecord::State::kDeleting) {
    return Error(Code::kNotFound, "the repository was just renamed or deleted");
  }
  return Ok();
}

Status StageNewName(txn::Transaction& transaction, PartitionId partition, const std::string& from,
                    const std::string& to) {
  const std::optional<std::string> stored = QUORATE_TRY(transaction.FindKey(NameKey(from)));
  CatalogRecord record = stored ? QUORATE_TRY(CatalogRecord::Decode(*stored)) : CatalogRecord();
  if (record.partition != partition || record.state == CatalogRecord::State::kDeleting ||
      record.is_unfinished_fork()) {
    return Error(Code::kNotFound, fmt::format("there is no repository {}", from));
  }
  if (record.state == CatalogRecord::State::kCreating) {
    return Error(Code::kUnavailable, fmt::format("{} is still being created; try again", from));
  }
  if (const auto holder = QUORATE_TRY(transaction.FindKey(NameKey(to)))) {
    return NameInUse(to, QUORATE_TRY(CatalogRecord::Decode(*holder)));
  }
  QUORATE_TRY(CheckRepositoryCount(transaction, to, from));
  if (++record.renames == 1) {
    record.identity.first_name = from;
  }
  QUORATE_TRY(transaction.StageKey(NameKey(from), std::nullopt, std::nullopt));
  return transaction.StageKey(NameKey(to), std::nullopt, record.Encode());
}

Status Catalog::Load(txn::TransactionManager& meta, const EventFeed& events) {
  meta_ = &meta;
  events_ = &events;
  const txn::Snapshot snapshot = QUORATE_TRY(meta.LocalSnapshot());
  const auto stored = QUORATE_TRY(ReadCatalog(snapshot));
  std::vector<txn::KeyUpdate> others = {
      {.key = std::string(kNextPartitionKey),
       .value = QUORATE_TRY(snapshot.FindKey(kNextPartitionKey))}};
  if (const std::optional<std::string>& next = others.front().value; next && next->size() != 8) {
    return Error(Code::kCorruption, "catalog record: next-partition is not a number");
  }
  const auto add = [&others](std::string_view key, std::string_view value) {
    others.push_back({std::string(key), std::string(value)});
    return true;
  };
  QUORATE_TRY(snapshot.ForEachKey(access::KeyPrefix(access::Key::Kind::kFormerName), add));
  QUORATE_TRY(snapshot.ForEachKey(kDeletedForkKeys, add));
  loaded_at_ = snapshot.lsn();
  changes_.BeginAfter(loaded_at_.value);
  // No repository is open yet. The replicas of those that these entries delete are dropped as strays.
  const MutexLock lock(mutex_);
  for (const auto& [name, record] : stored) {
    Set(name, record);
  }
  for (const txn::KeyUpdate& other : others) {
    ApplyOther(other);
  }
  for (const auto& [lsn, updates] : std::exchange(early_, {})) {
    if (lsn > snapshot.lsn()) {
      Apply(lsn, updates);
    }
  }
  loaded_ = true;
  return Ok();
}

void Catalog::OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
  News news;
  {
    const MutexLock lock(mutex_);
    if (!loaded_) {
      early_[lsn] = updates;
    } else if (lsn > seen_) {  // An entry that comes again would bring back a former name.
      news = Apply(lsn, updates);
    }
  }
  std::ranges::for_each(news.renamed, observer_.renamed);
  std::ranges::for_each(news.deleted, observer_.deleted);
}

// A name that leaves the catalog is a deletion only if the same entry gives its partition no other one.
Catalog::News Catalog::Apply(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) {
  seen_ = std::max(seen_, lsn);
  std::set<PartitionId> ended;
  News news;
  for (const txn::KeyUpdate& update : updates) {
    if (!update.key.starts_with(kRepositoryKeyPrefix)) {
      ApplyOther(update);
      if (const std::optional<PartitionId> partition = Descriptors::PartitionOfKey(update.key)) {
        changes_.Add(*partition, lsn.value);
      }
      continue;
    }
    const std::string name = update.key.substr(kRepositoryKeyPrefix.size());
    const Result<CatalogRecord> now = CatalogRecord::Decode(update.value.value_or(""));
    if (const auto ahead = ahead_.find(name); ahead != ahead_.end()) {
      const bool ours = lsn <= ahead->second;
      if (lsn >= ahead->second) {
        ahead_.erase(ahead);
      }
      if (ours) {
        continue;
      }
    }
    if (update.value && !now) {
      continue;  // The next start reports it.
    }
    if (const auto before = records_.find(name);
        before != records_.end() &&
        (!now || (now->state == CatalogRecord::State::kDeleting && *now != before->second))) {
      ended.insert(before->second.partition);
    }
    if (now && now->renames != 0 && now->state != CatalogRecord::State::kDeleting) {
      news.renamed.push_back(now->partition);
    }
    SetAt(lsn, name, now ? std::optional(*now) : std::nullopt);
  }
  for (const PartitionId partition : ended) {
    if (std::ranges::count(news.renamed, partition) == 0 ||
        QUORATE_INJECTED(injected_bugs, drop_renamed)) {
      news.deleted.push_back(partition);
    }
  }
  return news;
}

void Catalog::ApplyOther(const txn::KeyUpdate& update) {
  const std::optional<std::string>& value = update.value;
  if (update.key == kNextPartitionKey && value && value->size() == 8) {
    next_partition_ = std::max(next_partition_, PartitionId{ReadBigEndian64(*value)});
  } else if (update.key.starts_with(kDeletedForkKeys)) {
    const PartitionId fork = ParsePartitionId(update.key.substr(kDeletedForkKeys.size()));
    if (const auto before = origins_of_deleted_.extract(fork)) {
      deleted_forks_.erase({before.mapped(), fork});
    }
    if (const PartitionId origin = ParsePartitionId(value.value_or("")); origin != PartitionId{}) {
      origins_of_deleted_.emplace(fork, origin);
      deleted_forks_.emplace(origin, fork);
    }
  } else if (const std::optional<access::Key> key = access::ParseKey(update.key);
             key && key->kind == access::Key::Kind::kFormerName) {
    if (const auto before = present_names_.extract(key->first)) {
      former_names_.erase({before.mapped(), key->first});
    }
    if (value) {
      present_names_.emplace(key->first, *value);
      former_names_.emplace(*value, key->first);
    }
  }
}

void Catalog::SetAt(Lsn lsn, const std::string& name, const std::optional<CatalogRecord>& record) {
  if (const auto before = records_.find(name); before != records_.end()) {
    changes_.Add(before->second.partition, lsn.value);
    observer_.changed(before->second.partition);
  }
  if (record) {
    changes_.Add(record->partition, lsn.value);
    observer_.changed(record->partition);
  }
  Set(name, record);
}

void Catalog::Set(const std::string& name, const std::optional<CatalogRecord>& record) {
  if (const auto found = records_.find(name); found != records_.end()) {
    // A rename may have set the new name first.
    if (const auto named = names_.find(found->second.partition);
        named != names_.end() && named->second == name) {
      names_.erase(named);
      forks_.erase({found->second.identity.forked_from, found->second.partition});
    }
    records_.erase(found);
    unfinished_.erase(name);
  }
  if (record) {
    if (record->state != CatalogRecord::State::kReady) {
      unfinished_.insert(name);
    }
    records_.emplace(name, *record);
    names_.insert_or_assign(record->partition, name);
    if (record->identity.forked_from != PartitionId{}) {
      forks_.emplace(record->identity.forked_from, record->partition);
    }
    next_partition_ = std::max(next_partition_, record->partition.Next());
  }
  any_unfinished_ = !unfinished_.empty();
}

PartitionId Catalog::FindOriginOf(PartitionId partition) const {
  if (const auto name = names_.find(partition); name != names_.end()) {
    return records_.at(name->second).identity.forked_from;
  }
  const auto deleted = origins_of_deleted_.find(partition);
  return deleted == origins_of_deleted_.end() ? PartitionId{} : deleted->second;
}

std::vector<PartitionId> Catalog::ListForksOf(PartitionId origin, std::size_t count) const {
  std::vector<PartitionId> found;
  for (const auto* const forks : {&forks_, &deleted_forks_}) {
    for (auto fork = forks->lower_bound({origin, PartitionId{}});
         fork != forks->end() && fork->first == origin && found.size() < count; ++fork) {
      found.push_back(fork->second);
    }
  }
  return found;
}

std::vector<PartitionId> Catalog::ListFamily(PartitionId partition, std::size_t count) const {
  std::vector<PartitionId> found = {partition};
  std::set<PartitionId> seen = {partition, PartitionId{}};
  const auto add = [&](PartitionId relative) {
    if (found.size() <= count && seen.insert(relative).second) {
      found.push_back(relative);
    }
  };
  const MutexLock lock(mutex_);
  for (std::size_t next = 0; next < found.size() && found.size() <= count; ++next) {
    const PartitionId id = found[next];
    add(FindOriginOf(id));
    std::ranges::for_each(ListForksOf(id, count), add);
  }
  found.erase(found.begin());
  return found;
}

PartitionId Catalog::FindFirstOrigin(PartitionId partition) const {
  constexpr int kDepthMax = 1000;
  const MutexLock lock(mutex_);
  for (int depth = 0; depth < kDepthMax; ++depth) {
    const PartitionId origin = FindOriginOf(partition);
    if (origin == PartitionId{}) {
      break;
    }
    partition = origin;
  }
  return partition;
}

std::optional<CatalogRecord> Catalog::Find(const std::string& name) const {
  const MutexLock lock(mutex_);
  const auto found = records_.find(name);
  return found == records_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<PartitionId> Catalog::Resolve(const std::string& name) const {
  const MutexLock lock(mutex_);
  auto found = records_.find(name);
  if (found == records_.end()) {
    const auto present = present_names_.find(name);
    found = present == present_names_.end() ? found : records_.find(present->second);
  }
  return found == records_.end() ? std::nullopt : std::optional(found->second.partition);
}

std::optional<std::pair<std::string, CatalogRecord>> Catalog::FindNamed(
    PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = names_.find(partition);
  if (found == names_.end()) {
    return std::nullopt;
  }
  return std::pair(found->second, records_.at(found->second));
}

std::optional<CatalogRecord> Catalog::Find(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = names_.find(partition);
  return found == names_.end() ? std::nullopt : std::optional(records_.at(found->second));
}

bool Catalog::Knows(const std::string& name) const {
  const std::optional<CatalogRecord> record = Find(Resolve(name).value_or(PartitionId{}));
  return record && record->state != CatalogRecord::State::kDeleting &&
         !record->is_unfinished_fork();
}

std::optional<std::string> Catalog::FindOrigin(const std::string& fork) const {
  const std::optional<CatalogRecord> record = Find(Resolve(fork).value_or(PartitionId{}));
  return record ? FindName(record->identity.forked_from) : std::nullopt;
}

std::optional<std::string> Catalog::FindName(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = names_.find(partition);
  return found == names_.end() ? std::nullopt : std::optional(found->second);
}

bool Catalog::IsDeleted(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = names_.find(partition);
  return found == names_.end() ||
         records_.at(found->second).state == CatalogRecord::State::kDeleting;
}

std::vector<std::pair<std::string, CatalogRecord>> Catalog::List() const {
  const MutexLock lock(mutex_);
  return {records_.begin(), records_.end()};
}

std::vector<PartitionId> Catalog::ListPartitionsAfter(PartitionId partition, std::size_t count,
                                                      std::string_view name_prefix) const {
  std::vector<PartitionId> ids;
  const MutexLock lock(mutex_);
  if (!name_prefix.empty()) {
    for (auto at = records_.lower_bound(std::string(name_prefix));
         at != records_.end() && at->first.starts_with(name_prefix); ++at) {
      if (at->second.partition > partition) {
        ids.push_back(at->second.partition);
      }
    }
    const auto end = std::ranges::next(ids.begin(), static_cast<std::ptrdiff_t>(count), ids.end());
    std::ranges::partial_sort(ids, end);
    ids.erase(end, ids.end());
    return ids;
  }
  for (auto at = names_.upper_bound(partition); at != names_.end() && ids.size() < count; ++at) {
    ids.push_back(at->first);
  }
  return ids;
}

Lsn Catalog::position() const {
  return std::max(loaded_at_, meta_->status().applied);
}

std::vector<std::pair<std::string, CatalogRecord>> Catalog::ListUnfinished() const {
  std::vector<std::pair<std::string, CatalogRecord>> records;
  const MutexLock lock(mutex_);
  records.reserve(unfinished_.size());
  for (const std::string& name : unfinished_) {
    records.emplace_back(name, records_.at(name));
  }
  return records;
}

bool Catalog::IsUnfinishedFork(const std::string& name) const {
  const std::optional<CatalogRecord> record = any_unfinished_ ? Find(name) : std::nullopt;
  return record && record->is_unfinished_fork();
}

std::size_t Catalog::size() const {
  const MutexLock lock(mutex_);
  return records_.size();
}

PartitionId Catalog::next_partition() const {
  const MutexLock lock(mutex_);
  return next_partition_;
}

Position Catalog::newest_change() const {
  const MutexLock lock(mutex_);
  return newest_change_;
}

void Catalog::Confirm(Callback<Status> done) {
  strand_.Post([this, done = std::move(done)]() mutable {
    meta_->ReadSnapshot([this, done = std::move(done)](const Result<txn::Snapshot>& read) mutable {
      strand_.Post(
          [done = std::move(done), current = read ? Ok() : Status(read.error())]() mutable {
            std::move(done)(std::move(current));
          });
    });
  });
}

// Each node hands out ids of blocks that it has reserved for itself, so that two nodes never hand out
// the same.
void Catalog::TakeId(Callback<Result<PartitionId>> done) {
  strand_.Post([this, done = std::move(done)]() mutable {
    waiting_.push_back(std::move(done));
    TakeIds();
  });
}

void Catalog::TakeIds() {
  while (!waiting_.empty() && next_id_ < end_of_ids_) {
    Callback<Result<PartitionId>> done = std::move(waiting_.front());
    waiting_.pop_front();
    std::move(done)(std::exchange(next_id_, next_id_.Next()));
  }
  if (!waiting_.empty() && !std::exchange(reserving_, true)) {
    ReserveIds();
  }
}

void Catalog::ReserveIds() {
  const auto first = std::make_shared<PartitionId>();
  const auto stage = [first](txn::Transaction& transaction) -> Status {
    const auto stored = QUORATE_TRY(transaction.FindKey(kNextPartitionKey));
    *first = stored ? PartitionId{ReadBigEndian64(*stored)} : kMetaPartition.Next();
    return StageNextPartition(transaction, PartitionId{first->value + kReservedIds});
  };
  txn::StartTransaction(*meta_, CatalogRun(), stage, &strand_, [this, first](const auto& outcome) {
    strand_.Post(
        [this, first, committed = txn::StatusOf(outcome)] { Reserved(committed, *first); });
  });
}

void Catalog::Reserved(const Status& committed, PartitionId first) {
  reserving_ = false;
  if (committed) {
    QUORATE_CHECK(first >= end_of_ids_);  // No id is handed out twice.
    next_id_ = first;
    end_of_ids_ = PartitionId{first.value + kReservedIds};
    TakeIds();
    return;
  }
  for (Callback<Result<PartitionId>>& done : std::exchange(waiting_, {})) {
    std::move(done)(committed.error());
  }
}

void Catalog::Add(std::string name, CatalogRecord record, const NameRules& rules, ChangeDone done) {
  auto plan = [this, name = std::move(name), record = std::move(record),
               rules](txn::Transaction& transaction) -> Result<Edit> {
    if (Find(name)) {
      return Edit{.result = Error(Code::kAlreadyExists, fmt::format("repository {} exists", name))};
    }
    QUORATE_TRY(StageTakingOfName(transaction, name, rules.reuses_name));
    if (!rules.takes_settings && observer_.check_not_reserved) {
      QUORATE_TRY(observer_.check_not_reserved(name));
    }
    QUORATE_TRY(rules.refuses_other_case ? CheckNoOtherSpelling(transaction, name) : Ok());
    QUORATE_TRY(CheckRepositoryCount(transaction, name, NameToTakeOver(name, record)));
    QUORATE_TRY(StageEventOfCreation(*events_, transaction, name, record, rules));
    return Edit{.name = name, .after = record};
  };
  Change(std::move(plan), std::move(done));
}

void Catalog::SetState(PartitionId partition, CatalogRecord::State state, ChangeDone done) {
  Update(partition, {.state = state}, std::move(done));
}

void Catalog::GiveUpFork(PartitionId partition, ChangeDone done) {
  Update(partition, {.state = CatalogRecord::State::kDeleting, .only_of_fork = true},
         std::move(done));
}

void Catalog::Remove(PartitionId partition, ChangeDone done) {
  Update(partition, {}, std::move(done));
}

void Catalog::Update(PartitionId partition, Wanted wanted, ChangeDone done) {
  const auto plan = [this, partition, wanted](txn::Transaction& transaction) -> Result<Edit> {
    const auto named = FindNamed(partition);
    const std::optional<CatalogRecord::State> state = wanted.state;
    constexpr auto kDeleting = CatalogRecord::State::kDeleting;
    if (!named || (wanted.only_of_fork && !named->second.is_unfinished_fork()) ||
        (named->second.state == kDeleting && state.value_or(kDeleting) != kDeleting)) {
      return Edit{.result = state ? Error(Code::kNotFound, "the repository was deleted") : Ok()};
    }
    std::optional<CatalogRecord> after = named->second;
    if (state) {
      after->state = *state;
      after->origin = {};
      after->forked_by = {};
    } else {
      after.reset();
    }
    if (!state || *state == kDeleting) {
      QUORATE_TRY(StageRemovalOfMirrors(transaction, named->first));
    }
    Edit edit{.name = named->first, .before = named->second, .after = std::move(after)};
    QUORATE_TRY(StageEventOfState(transaction, edit));
    if (!state) {
      QUORATE_TRY(StageRemovalOfFormerNames(transaction, named->first));
      // Until its former names are gone, the name must stay in use here. They would lead to its next repository.
      edit.awaits_apply =
          QUORATE_TRY(StageLinksOfFamily(transaction, named->second)) || named->second.renames != 0;
    }
    return edit;
  };
  Change(plan, std::move(done));
}

// Clients see a repository from when it is no longer hidden until its deletion begins.
Status Catalog::StageEventOfState(txn::Transaction& transaction, const Edit& edit) const {
  const auto is_seen = [](const std::optional<CatalogRecord>& record) {
    return record && record->state != CatalogRecord::State::kDeleting &&
           !record->is_unfinished_fork();
  };
  const bool was_seen = is_seen(edit.before);
  if (!edit.before || (was_seen && is_seen(edit.after))) {
    return Ok();
  }
  std::optional<access::Event> event =
      QUORATE_TRY(events_->TakeHeld(transaction, edit.before->partition));
  if (was_seen && !event) {
    event = {.type = "repository.deleted"};
  }
  if (!event || was_seen == is_seen(edit.after)) {
    return Ok();
  }
  for (access::Event& implied : access::DescribeChanges(transaction.StagedKeys(), /*now_unix=*/0)) {
    implied.author = event->author;  // A deletion takes the mirrors with it.
    QUORATE_TRY(events_->Stage(transaction, std::move(implied)));
  }
  event->scope = edit.name;
  event->partition = event->partition == PartitionId{} ? edit.before->partition : event->partition;
  return events_->Stage(transaction, *std::move(event));
}

// The relatives on both sides of a deleted fork still share files. Concurrent deletions may leave a key too many, which
// does no harm.
Result<bool> Catalog::StageLinksOfFamily(txn::Transaction& transaction,
                                         const CatalogRecord& removed) const {
  const PartitionId origin = removed.identity.forked_from;
  std::map<PartitionId, std::optional<std::string>> values;
  if (const MutexLock lock(mutex_); ListForksOf(removed.partition, 1).empty()) {
    for (PartitionId last = removed.partition, above = origin;
         origins_of_deleted_.contains(above) && ListForksOf(above, 2) == std::vector{last};
         last = std::exchange(above, origins_of_deleted_.at(above))) {
      values[above] = std::nullopt;
    }
  } else if (origin != PartitionId{}) {
    values[removed.partition] = std::to_string(origin.value);
  }
  for (const auto& [fork, value] : values) {
    QUORATE_TRY(transaction.StageKey(KeyOfDeletedFork(fork), std::nullopt, value));
  }
  return !values.empty();
}

// Only a rename adds one, and that changes the record which the transaction expects.
Status Catalog::StageRemovalOfFormerNames(txn::Transaction& transaction,
                                          const std::string& name) const {
  std::vector<std::string> keys;
  {
    const MutexLock lock(mutex_);
    for (auto at = former_names_.lower_bound({name, ""});
         at != former_names_.end() && at->first == name; ++at) {
      keys.push_back(access::KeyOfFormerName(at->second).Encode());
    }
  }
  for (std::string& key : keys) {
    QUORATE_TRY(
        transaction.StageKey(std::move(key), Expectation(std::in_place, name), std::nullopt));
  }
  return Ok();
}

void Catalog::Change(std::function<Result<Edit>(txn::Transaction&)> plan, ChangeDone done) {
  const auto edit = std::make_shared<Edit>();
  auto stage = [edit, plan = std::move(plan)](txn::Transaction& transaction) -> Status {
    *edit = QUORATE_TRY(plan(transaction));
    return edit->name.empty() ? transaction.Abort()
                              : transaction.StageKey(NameKey(edit->name), Expect(edit->before),
                                                     Encoded(edit->after));
  };
  auto conclude = [this, edit,
                   done = std::move(done)](const Result<txn::CommitOutcome>& outcome) mutable {
    if (outcome && !edit->name.empty()) {
      NoteCommitted(*edit, *outcome, std::move(done));
    } else {
      std::move(done)(outcome ? edit->result : outcome.error());
    }
  };
  strand_.Post([this, stage = std::move(stage), conclude = std::move(conclude)]() mutable {
    txn::StartTransaction(*meta_, CatalogRun(), std::move(stage), &strand_, std::move(conclude));
  });
}

void Catalog::NoteCommitted(const Edit& edit, const txn::CommitOutcome& outcome, ChangeDone done) {
  QUORATE_CHECK(!edit.before || !edit.after || edit.before->partition == edit.after->partition);
  if (edit.awaits_apply) {
    meta_->ReadSnapshot(
        [done = std::move(done)](const Result<txn::Snapshot>&) mutable { std::move(done)(Ok()); });
    return;
  }
  {
    const MutexLock lock(mutex_);
    if (outcome.lsn > newest_change_.lsn) {
      newest_change_ = {.lsn = outcome.lsn, .term = outcome.term};
    }
    if (outcome.lsn > seen_) {
      SetAt(outcome.lsn, edit.name, edit.after);
      ahead_[edit.name] = outcome.lsn;
    }
  }
  std::move(done)(Ok());
}

}  // namespace quorate::cluster
