#include "server/commands/inspect.h"

#include <fmt/format.h>

#include <map>

#include "base/bytes.h"
#include "cli/common/terminal.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "consensus/conf_state.h"
#include "env/posix/file_system.h"
#include "log/log_store.h"
#include "server/data/stopped_node.h"
#include "txn/consumer.h"
#include "txn/describe_entry.h"
#include "txn/snapshot.h"

namespace quorate::server {
namespace {

constexpr std::size_t kReadBytesMax = 4 << 20;
constexpr RepositoryId kFirst{1};  // A partition holds one repository.

std::string Describe(const txn::RefValue& value) {
  return value.symref.empty() ? value.id.ToHex() : "ref: " + Printable(value.symref);
}

// Opens the data of a stopped node without changing it, and prints it.
class Inspector {
 public:
  explicit Inspector(const InspectArguments& arguments) : arguments_(arguments) {}

  Status Run() {
    QUORATE_TRY(node_.OpenUnchecked(arguments_.data));
    QUORATE_TRY(ReadNames());
    for (const StorageId storage_id : QUORATE_TRY(node_.logs().StorageIds())) {
      if (arguments_.partition == 0 || arguments_.partition == PartitionOf(storage_id).value) {
        QUORATE_TRY(Show(storage_id));
      }
    }
    return Ok();
  }

 private:
  Status ReadNames() {
    cluster::LocalRecords records(node_.store());
    QUORATE_TRY(records.Load());
    meta_ = records.StoredAs(kMetaPartition);
    const txn::Snapshot meta = QUORATE_TRY(txn::Snapshot::Take(meta_, node_.store()));
    for (const auto& [name, record] : QUORATE_TRY(cluster::ReadCatalog(meta))) {
      names_[records.StoredAs(record.partition)] = name;
    }
    return Ok();
  }

  Status Show(StorageId storage_id) {
    const log::StoredLog stored = QUORATE_TRY(node_.logs().Load(storage_id));
    const txn::Snapshot snapshot = QUORATE_TRY(txn::Snapshot::Take(storage_id, node_.store()));
    const auto name = names_.find(storage_id);
    const std::string what = storage_id == meta_    ? "(meta)"
                             : name == names_.end() ? "(no repository)"
                                                    : name->second;
    const consensus::ConfState conf = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
    cli::Print(
        "partition {} {}: replica {} incarnation {:016x}, term {} vote {} commit {}, "
        "entries {}..{}, applied {}, configuration {}\n",
        PartitionOf(storage_id).value, what, stored.identity.replica.value,
        stored.identity.incarnation, stored.hard_state.term.value, stored.hard_state.vote.value,
        stored.hard_state.commit.value, stored.truncated.lsn.value + 1, stored.last.value,
        snapshot.lsn().value, conf.ToString());
    cli::Print("  storage id {}\n", storage_id.value);
    QUORATE_TRY(ShowMarks(storage_id, stored, snapshot));
    if (arguments_.what == "log") {
      return ShowLog(storage_id, stored);
    }
    if (arguments_.what == "state") {
      return ShowState(storage_id, snapshot);
    }
    return arguments_.what == "packs" ? ShowPacks(storage_id) : Ok();
  }

  // Prints up to which LSN each reader of the log has finished with it.
  Status ShowMarks(StorageId storage_id, const log::StoredLog& stored,
                   const txn::Snapshot& snapshot) {
    cli::Print("  low-water marks: applied {}", snapshot.lsn().value);
    if (storage_id != meta_) {
      cli::Print(", objects durable {}", QUORATE_TRY(snapshot.ObjectsDurable()).value);
    }
    cli::Print("; truncated {}\n  transaction ids: {} remembered, all from {} on\n",
               stored.truncated.lsn.value, QUORATE_TRY(snapshot.CountTransactions()),
               snapshot.TransactionsKnownFrom().value);
    for (const txn::Consumer& consumer : QUORATE_TRY(txn::ListConsumers(snapshot, kFirst))) {
      if (!consumer.cut_off()) {
        cli::Print("  consumer {} has acknowledged {}\n", consumer.name,
                   consumer.acknowledged.value);
      } else {
        cli::Print("  consumer {} was cut off at {}, lost {} to {}\n", consumer.name,
                   consumer.acknowledged.value, consumer.lost_first.value,
                   consumer.lost_last.value);
      }
    }
    return Ok();
  }

  Status ShowLog(StorageId storage_id, const log::StoredLog& stored) {
    if (stored.last == stored.truncated.lsn) {
      cli::Print("  no entries: nothing needs them any more\n");
    }
    std::uint64_t lines = 0;
    for (Lsn next = stored.truncated.lsn.Next(); next <= stored.last;) {
      const auto entries =
          QUORATE_TRY(node_.logs().Read(storage_id, next, stored.last.Next(), kReadBytesMax));
      for (const consensus::Entry& entry : entries) {
        if (lines++ == arguments_.limit) {
          cli::Print("  ...\n");
          return Ok();
        }
        QUORATE_TRY(ShowEntry(entry));
      }
      next = entries.back().lsn.Next();
    }
    return Ok();
  }

  static Status ShowEntry(const consensus::Entry& entry) {
    std::string text = "(no-op)";
    if (entry.type != consensus::EntryType::kNormal) {
      text = "(configuration change)";
    } else if (!entry.data.empty()) {
      text = QUORATE_TRY(txn::DescribeEntry(entry.data));
    }
    cli::Print("  {:>8} term {:<4} {:>8} bytes  {}\n", entry.lsn.value, entry.term.value,
               entry.data.size(), text);
    return Ok();
  }

  Status ShowState(StorageId storage_id, const txn::Snapshot& snapshot) {
    std::uint64_t lines = 0;
    const auto more = [&] { return lines++ < arguments_.limit; };
    if (storage_id == meta_) {
      return snapshot.ForEachKey("", [&](std::string_view key, std::string_view value) {
        cli::Print("  key {} = {}\n", Printable(key), Printable(value));
        return more();
      });
    }
    const auto info = QUORATE_TRY(snapshot.FindRepository(kFirst));
    if (!info) {
      cli::Print("  no repository\n");
      return Ok();
    }
    cli::Print("  repository {}: {}, created {}, ref version {}\n  HEAD {}\n", info->id.value,
               git::FormatName(info->format), info->created.value, info->ref_version.value,
               Describe(info->head));
    return snapshot.ForEachRef(kFirst, "", [&](const txn::Ref& ref) {
      cli::Print("  {} {}{}\n", Describe(ref.value), Printable(ref.name),
                 ref.value.peeled ? " peeled " + ref.value.peeled->ToHex() : "");
      return more();
    });
  }

  Status ShowPacks(StorageId storage_id) {
    for (const std::string_view folder : {"objects/pack", "staged", "incoming"}) {
      const std::string path =
          fmt::format("{}/{}", node_.directory().partition(storage_id), folder);
      if (!files_.Exists(path)) {
        continue;
      }
      for (const std::string& file : QUORATE_TRY(files_.List(path))) {
        const auto size = files_.FileSize(path + "/" + file);
        cli::Print("  {}/{} {}\n", folder, file,
                   size ? fmt::format("{} bytes", *size) : "(a folder)");
      }
    }
    return Ok();
  }

  const InspectArguments& arguments_;
  env::PosixFileSystem files_;
  StoppedNode node_;
  StorageId meta_;                          // The meta partition in use.
  std::map<StorageId, std::string> names_;  // The replicas in use.
};

}  // namespace

Status Inspect(const InspectArguments& arguments) {
  return Inspector(arguments).Run();
}

}  // namespace quorate::server
