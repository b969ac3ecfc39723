// YearChecks compares the nodes and the archive with the ledger, from both sides: nothing has gone before its time, and
// all that was due has happened. It reads files and stored state, so a sleeping repository sleeps on.
//
// Each Find function returns what is amiss, or nothing. Nodes that do not run are left out. Calls block.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "env/posix/file_system.h"
#include "sim/cluster/run_state.h"
#include "sim/cluster/year/ledger.h"

namespace quorate::sim {

class YearChecks {
 public:
  // The references outlive it.
  YearChecks(const RunState& place, const YearLedger& ledger, std::string archive_folder);

  // Before each leap. The time in the name of an archive's file may be that of a wrong clock.
  void NoteArchiveFiles();
  void NoteUncounted(std::chrono::microseconds time);  // YearLedger::NoteUncounted()

  // A replica lacks abandoned objects or LFS files that it must still keep.
  std::string FindPrunedEarly() const;
  // `empty` is a new node without others.
  std::string FindWrongRestore(const YearLedger::Moment& moment, NodeLife& empty) const;
  // The jobs that were due at that time, and whose work is not done.
  std::vector<std::string> ListOverdue(UnixTime due);
  // The manifest does not refer to the newest timeline of a repository yet. The former one ends only then.
  std::string FindUnlistedTimeline() const;
  // No disk has the tip any more, in any folder.
  std::string FindErased(const YearRepository& repository) const;

 private:
  using Overdue = std::vector<std::string>;

  UnixTime FindExpiryCutoff(UnixTime due) const;
  UnixTime TimeOf(const std::string& path, UnixTime written) const;
  UnixTime TimeOf(PartitionId partition, const archive::SegmentName& name) const;
  void AddUnpruned(UnixTime cutoff, Overdue& overdue) const;
  Status AddUnscrubbed(UnixTime due, Overdue& overdue) const;
  Status AddUntested(UnixTime due, Overdue& overdue) const;
  Status AddOldSegments(const YearRepository& repository, UnixTime cutoff, Overdue& overdue) const;
  Status AddUnexpired(UnixTime cutoff, Overdue& overdue) const;

  const RunState& place_;
  const YearLedger& ledger_;
  const std::string archive_folder_;
  env::PosixFileSystem files_;
  const archive::ArchiveFiles archive_;
  std::map<std::string, UnixTime> first_seen_;  // By the paths within the archive.
};

}  // namespace quorate::sim
