#include "archive/restore/later_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"
#include "archive/restore/tightened_rules.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::archive {
namespace {

// Has one right in each line, so that a resumed restore still lists them.
constexpr std::string_view kRevokedKey = "restore/revoked";

// Follows the settings of a repository to the end of a timeline.
class SettingsReader {
 public:
  SettingsReader(const ArchiveFiles& files, const ArchivedRepository& archived)
      : files_(files), archived_(archived) {}

  // `variables` are those after the entry `read`.
  Result<Variables> ReadToEnd(const std::vector<SegmentName>& names, Lsn read,
                              Variables variables) {
    const Routes routes(names);
    while (read < routes.last()) {
      const std::optional<Lsn> next = QUORATE_TRY(ApplyAny(routes.From(read), read, variables));
      has_skipped_ = has_skipped_ || !next;
      read = next ? *next : FindEndOfGap(names, read, routes.last());
    }
    return variables;
  }

  bool has_skipped() const { return has_skipped_; }

 private:
  static Lsn FindEndOfGap(const std::vector<SegmentName>& names, Lsn read, Lsn end) {
    for (const SegmentName& name : names) {
      end = name.range.after > read ? std::min(end, name.range.after) : end;
    }
    return end;
  }

  // Applies the first intact segment, and returns its last entry.
  Result<std::optional<Lsn>> ApplyAny(const std::vector<SegmentName>& names, Lsn read,
                                      Variables& variables) const {
    for (const SegmentName& name : names) {
      const auto segment = QUORATE_TRY(ReadAnySegment(files_, archived_.partition, {name}));
      if (!segment || !segment->IsOf(archived_.name, archived_.identity)) {
        continue;
      }
      if (name.is_base()) {
        variables.clear();
      }
      for (const txn::CommittedChange& change : segment->changes) {
        for (const txn::CommittedChange::ConfigMove& move : change.configs) {
          if (change.lsn > read) {
            variables[move.name] = move.after;
          }
        }
      }
      return std::optional(name.range.last);
    }
    return std::optional<Lsn>();
  }

  const ArchiveFiles& files_;
  const ArchivedRepository& archived_;
  bool has_skipped_ = false;
};

Result<Variables> ReadVariables(const txn::Snapshot& snapshot, RepositoryId repository) {
  Variables variables;
  QUORATE_TRY(snapshot.ForEachConfig(repository, "", [&variables](const git::ConfigEntry& entry) {
    variables[entry.name] = entry.values;
    return true;
  }));
  return variables;
}

Status CommitTightened(cluster::Repository& repository, const Variables& changes,
                       const std::string& lines) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    for (const auto& [name, values] : changes) {
      QUORATE_TRY(transaction.StageConfig(repository.id(), name, std::nullopt, values));
    }
    return transaction.StageKey(std::string(kRevokedKey), std::nullopt, lines);
  };
  return txn::StatusOf(txn::RunTransaction(repository.transactions(), {}, stage));
}

}  // namespace

Status RepeatLaterRules(const ArchiveFiles& files, const ArchivedRepository& archived,
                        const LaterSegments& later, bool revives, cluster::Repository& repository,
                        Restored& restored) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  Variables variables = QUORATE_TRY(ReadVariables(snapshot, repository.id()));
  SettingsReader reader(files, archived);
  const Variables own = QUORATE_TRY(reader.ReadToEnd(later.own, later.restored, variables));
  const Variables newest = QUORATE_TRY(reader.ReadToEnd(later.newest, Lsn{}, {}));
  if (reader.has_skipped()) {
    restored.warnings.emplace_back(
        "a later segment is damaged or missing, and may have hidden or protected more references");
  }
  Variables changes;
  std::string lines = QUORATE_TRY(snapshot.FindKey(kRevokedKey)).value_or("");
  for (const Variables* end : {&own, &newest}) {
    const TightenedRules tightened = FindTightenedRules(variables, *end);
    for (const auto& [name, values] : tightened.changes) {
      variables[name] = changes[name] = values;
    }
    for (const std::string& right : tightened.rights) {
      lines += right + '\n';
    }
  }
  for (const std::string_view line : WordsOf(lines, '\n')) {
    if (!line.empty()) {
      restored.revoked.push_back(fmt::format("{} in {}", line, archived.name));
    }
  }
  return revives || changes.empty() ? Ok() : CommitTightened(repository, changes, lines);
}

}  // namespace quorate::archive
