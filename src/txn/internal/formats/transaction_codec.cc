#include "txn/internal/formats/transaction_codec.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/digest_fields.h"
#include "base/fields.h"
#include "txn/internal/transaction_state.h"

namespace quorate {

template <>
struct Fields<git::ObjectId> {
  static void Visit(auto& archive, auto& id) {
    std::string raw(id.raw());
    archive(raw);
    if constexpr (std::decay_t<decltype(archive)>::kReads) {
      const auto format = raw.size() == git::RawSize(git::ObjectFormat::kSha1)
                              ? git::ObjectFormat::kSha1
                              : git::ObjectFormat::kSha256;
      if (const auto read = git::ObjectId::FromRaw(format, raw)) {
        id = *read;
      } else {
        archive.Fail();
      }
    }
  }
};

template <>
struct Fields<objects::PackRecord> {
  static void Visit(auto& archive, auto& pack) {
    archive(pack.digest, pack.size, pack.objects, pack.inline_bytes);
  }
};

template <>
struct Fields<txn::RefValue> {
  static void Visit(auto& archive, auto& value) { archive(value.id, value.peeled, value.symref); }
};

template <>
struct Fields<txn::RepositoryInfo> {
  static void Visit(auto& archive, auto& info) {
    archive(info.id, info.format, info.created, info.head, info.ref_version);
  }
};

template <>
struct Fields<txn::Consumer> {
  static void Visit(auto& archive, auto& consumer) {
    archive(consumer.repository, consumer.name, consumer.acknowledged, consumer.created,
            consumer.lost_first, consumer.lost_last);
  }
};

template <>
struct Fields<txn::TransactionOptions> {
  static void Visit(auto& archive, auto& options) {
    archive(options.isolation, options.actor, options.push_options, options.all_or_nothing,
            options.id, options.named_by);
  }
};

template <>
struct Fields<txn::RefUpdate::Expectation> {
  static void Visit(auto& archive, auto& expectation) { archive(expectation.value); }
};

template <>
struct Fields<txn::RefUpdate> {
  static void Visit(auto& archive, auto& update) {
    archive(update.repository, update.name, update.expected, update.value);
  }
};

template <>
struct Fields<txn::internal::StagedRef> {
  static void Visit(auto& archive, auto& ref) {
    archive(ref.update, ref.in_snapshot, ref.parent, ref.children, ref.more_children);
  }
};

template <>
struct Fields<txn::internal::StagedHead> {
  static void Visit(auto& archive, auto& head) {
    archive(head.repository, head.value, head.expected, head.target, head.in_snapshot,
            head.branch_in_snapshot);
  }
};

template <>
struct Fields<txn::internal::Assertion> {
  static void Visit(auto& archive, auto& assertion) {
    archive(assertion.repository, assertion.name, assertion.expected, assertion.in_snapshot,
            assertion.in_new_repository);
  }
};

template <>
struct Fields<txn::internal::StagedConfig> {
  static void Visit(auto& archive, auto& config) {
    archive(config.repository, config.name, config.expected, config.values, config.in_snapshot);
  }
};

template <>
struct Fields<txn::internal::StagedKey> {
  static void Visit(auto& archive, auto& key) {
    archive(key.key, key.expected, key.value, key.in_snapshot);
  }
};

template <>
struct Fields<txn::internal::StagedConsumer> {
  static void Visit(auto& archive, auto& consumer) {
    archive(consumer.repository, consumer.name, consumer.in_snapshot, consumer.value);
  }
};

template <>
struct Fields<txn::internal::RepositoryCreate> {
  static void Visit(auto& archive, auto& create) {
    archive(create.repository, create.format, create.default_branch);
  }
};

template <>
struct Fields<txn::internal::StagedRepository> {
  static void Visit(auto& archive, auto& staged) {
    archive(staged.in_snapshot, staged.erase, staged.create, staged.changed, staged.asserted);
  }
};

template <>
struct Fields<txn::ByteLimit> {
  static void Visit(auto& archive, auto& limit) {
    archive(limit.subject, limit.bytes, limit.used_elsewhere);
  }
};

template <>
struct Fields<txn::internal::StagedUsage> {
  static void Visit(auto& archive, auto& staged) {
    archive(staged.in_snapshot, staged.usage.bytes, staged.usage.limits);
  }
};

template <>
struct Fields<txn::TransactionId> {
  static void Visit(auto& archive, auto& id) { archive(id.bytes); }
};

template <>
struct Fields<txn::ConflictKey> {
  static void Visit(auto& archive, auto& key) { archive(key.kind, key.repository, key.name); }
};

template <>
struct Fields<txn::Conflict::Winner> {
  static void Visit(auto& archive, auto& winner) { archive(winner.lsn, winner.transaction); }
};

template <>
struct Fields<txn::Conflict> {
  static void Visit(auto& archive, auto& conflict) {
    archive(conflict.kind, conflict.key, conflict.expected, conflict.found, conflict.winner);
  }
};

namespace txn::internal {
namespace {

// What a transaction changes, but for its packs.
void VisitStaged(auto& archive, auto& state) {
  archive(state.refs, state.heads, state.assertions, state.configs, state.keys, state.consumers,
          state.repositories, state.prefix_reads);
}

struct Head {
  TransactionOptions options;
  TransactionId id;
  Lsn snapshot;
};

struct PackOfTransaction {
  RepositoryId repository;
  objects::PackRecord record;
};

// The node on which the push arrived has the quarantine.
class RemotePack final : public objects::QuarantinedPack {
 public:
  explicit RemotePack(objects::PackRecord record) : record_(std::move(record)) {}
  const objects::PackRecord& record() const override { return record_; }
  Status Persist() override { return Ok(); }
  Status Discard() override { return Ok(); }

 private:
  const objects::PackRecord record_;
};

// Precedes the term of an attempt. It is too long for a number, so no transaction begins with it.
constexpr std::string_view kTermMark = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff";
// Precedes the epoch of a transaction that has one, after the term.
constexpr std::string_view kEpochMark = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xfe";

struct Answer {
  bool committed = false;
  Lsn lsn{};
  std::vector<std::optional<Conflict>> refs{};  // Of the outcome, or of a conflict.
  Code code = Code::kInternal;                  // Of an error, like the next ones.
  // Otherwise the term of the entry, in decimal.
  std::string message{};
  std::vector<Conflict> conflicts{};
  std::optional<std::pair<Lsn, Lsn>> too_old{};  // SnapshotTooOld
};

}  // namespace
}  // namespace txn::internal

template <>
struct Fields<txn::internal::Head> {
  static void Visit(auto& archive, auto& head) { archive(head.options, head.id, head.snapshot); }
};

template <>
struct Fields<txn::internal::PackOfTransaction> {
  static void Visit(auto& archive, auto& pack) { archive(pack.repository, pack.record); }
};

template <>
struct Fields<txn::internal::Answer> {
  static void Visit(auto& archive, auto& answer) {
    archive(answer.committed, answer.lsn, answer.refs, answer.code, answer.message,
            answer.conflicts, answer.too_old);
  }
};

namespace txn::internal {

std::string EncodeTransaction(const Transaction::State& transaction) {
  FieldWriter writer;
  writer(Head{.options = transaction.options,
              .id = transaction.id,
              .snapshot = transaction.snapshot.lsn()});
  VisitStaged(writer, transaction);
  writer(transaction.reads.Sorted());
  writer(transaction.packs.size());
  std::vector<objects::PackKind> kinds;
  kinds.reserve(transaction.packs.size());
  for (const StagedPack& staged : transaction.packs) {
    writer(staged.repository, staged.pack.record());
    kinds.push_back(staged.pack.record().kind);
  }
  // The remaining members are optional. Each is written only if it or a later one is needed.
  const bool has_files = std::ranges::count(kinds, objects::PackKind::kLfsFile) > 0;
  if (transaction.options.time_unix_micros != 0 || has_files || transaction.usage) {
    writer(transaction.options.time_unix_micros);
  }
  if (has_files || transaction.usage) {
    writer(kinds);
  }
  if (transaction.usage) {
    writer(*transaction.usage);
  }
  if (transaction.epoch == 0) {
    return std::move(writer).Take();
  }
  std::string bytes(kEpochMark);
  AppendBigEndian64(bytes, transaction.epoch);
  return bytes + std::move(writer).Take();
}

std::string BindToTerm(std::string_view transaction, Term term) {
  std::string bytes = std::string(kTermMark) + EncodeFields(term);
  bytes += transaction;
  return bytes;
}

Result<std::unique_ptr<Transaction::State>> DecodeTransaction(StorageId storage_id,
                                                              std::string_view bytes) {
  Term term;
  if (bytes.starts_with(kTermMark)) {
    FieldReader(bytes.substr(kTermMark.size()))(term);
    bytes.remove_prefix(std::min(bytes.size(), kTermMark.size() + EncodeFields(term).size()));
  }
  std::uint64_t epoch = 0;
  if (bytes.starts_with(kEpochMark) && bytes.size() >= kEpochMark.size() + 8) {
    epoch = ReadBigEndian64(bytes.substr(kEpochMark.size(), 8));
    bytes.remove_prefix(kEpochMark.size() + 8);
  }
  FieldReader reader(bytes);
  Head head;
  reader(head);
  auto state = std::make_unique<Transaction::State>(
      std::move(head.options), std::move(head.id), Snapshot::WithoutView(storage_id, head.snapshot),
      SharedStatus::Pin());
  state->only_in = term;
  state->epoch = epoch;
  VisitStaged(reader, *state);
  std::vector<std::string> reads;
  std::vector<PackOfTransaction> packs;
  reader(reads, packs);
  if (!reader.Finish()) {
    reader(state->options.time_unix_micros);
  }
  std::vector<objects::PackKind> kinds;
  if (!reader.Finish()) {
    reader(kinds);
  }
  if (!reader.Finish()) {
    reader(state->usage.emplace());
  }
  for (std::size_t i = 0; i < std::min(kinds.size(), packs.size()); ++i) {
    packs[i].record.kind = kinds[i];
  }
  const bool valid_id = state->id.bytes.size() == kTransactionIdBytes;
  // Verification looks up each repository that a change names.
  const auto known = [&state](const auto& staged) {
    return std::ranges::all_of(
        staged, [&state](const auto& one) { return state->repositories.contains(one.repository); });
  };
  const bool complete = std::ranges::all_of(state->refs, [&state](const StagedRef& ref) {
    return state->repositories.contains(ref.update.repository);
  });
  if (!reader.Finish() || !valid_id || !complete || !known(state->heads) ||
      !known(state->assertions) || !known(state->configs) || !known(state->consumers)) {
    return Error(Code::kInvalidArgument, "another node sent a transaction that cannot be read");
  }
  for (const std::string& key : reads) {
    state->reads.Add(key);
  }
  state->reads.Seal();
  for (PackOfTransaction& pack : packs) {
    state->packs.push_back({.repository = pack.repository,
                            .pack = UnloggedPack(NewRemotePack(std::move(pack.record)))});
  }
  return state;
}

std::unique_ptr<objects::QuarantinedPack> NewRemotePack(objects::PackRecord record) {
  return std::make_unique<RemotePack>(std::move(record));
}

std::string EncodeAnswer(const Result<CommitOutcome>& answer) {
  if (answer) {
    return EncodeFields(Answer{.committed = true,
                               .lsn = answer->lsn,
                               .refs = answer->refs,
                               .message = std::to_string(answer->term.value)});
  }
  const Error& error = answer.error();
  Answer out{.code = error.code(), .message = error.message()};
  if (const Conflicts* conflicts = ConflictOf(error)) {
    out.refs = conflicts->refs;
    out.conflicts = conflicts->all;
  } else if (const SnapshotTooOld* old = SnapshotTooOldOf(error)) {
    out.too_old = {old->snapshot, old->floor};
  }
  return EncodeFields(out);
}

Result<CommitOutcome> DecodeAnswer(std::string_view bytes) {
  std::optional<Answer> answer = DecodeFields<Answer>(bytes);
  if (!answer) {
    return Error(Code::kOutcomeUnknown, "the leader's answer cannot be read");
  }
  if (answer->committed) {
    CommitOutcome outcome{.lsn = answer->lsn, .refs = std::move(answer->refs)};
    std::from_chars(answer->message.data(), answer->message.data() + answer->message.size(),
                    outcome.term.value);
    return outcome;
  }
  if (answer->too_old) {
    return SnapshotTooOldError(answer->too_old->first, answer->too_old->second);
  }
  if (!answer->conflicts.empty()) {
    Conflicts conflicts;
    conflicts.all = std::move(answer->conflicts);
    conflicts.refs = std::move(answer->refs);
    return ConflictError(std::move(conflicts));
  }
  return Error(answer->code, std::move(answer->message));
}

}  // namespace txn::internal
}  // namespace quorate
