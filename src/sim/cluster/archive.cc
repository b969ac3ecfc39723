#include "sim/cluster/archive.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "archive/format/lfs_copies.h"
#include "archive/restore/check_files.h"
#include "archive/restore/server_restore.h"
#include "archive/storage/folder.h"
#include "env/testing/paths_below.h"
#include "sim/cluster/client.h"
#include "sim/cluster/followers.h"

namespace quorate::sim {
namespace {

using RepositoryState = SimulatedRepository::State;

constexpr std::uint64_t kAnswerLostOneIn = 23;

class UnsteadyFolder final : public archive::Storage {
 public:
  UnsteadyFolder(std::unique_ptr<Storage> folder, std::function<Status()> check,
                 std::atomic<std::uint64_t>& writes)
      : folder_(std::move(folder)), check_(std::move(check)), writes_(writes) {}

  const std::string& address() const override { return folder_->address(); }
  Status Write(const std::string& name,
               const std::function<Status(const Append&)>& write) override {
    QUORATE_TRY(check_());
    QUORATE_TRY(folder_->Write(name, [&](const Append& append) {
      const Status written = write(append);
      std::this_thread::sleep_for(std::chrono::milliseconds(3));  // Another node may be quicker.
      return written ? check_() : written;
    }));
    return ++writes_ % kAnswerLostOneIn == 0 ? Error(Code::kUnavailable, "the answer is lost")
                                             : Ok();
  }
  Status Read(const std::string& name, const Append& sink) const override {
    QUORATE_TRY(check_());
    return folder_->Read(name, sink);
  }
  Status Remove(const std::string& name) override {
    QUORATE_TRY(check_());
    return folder_->Remove(name);
  }
  Status RemoveUnfinished(const std::string& subfolder) override {
    QUORATE_TRY(check_());
    return folder_->RemoveUnfinished(subfolder);
  }
  Result<std::vector<archive::ListedFile>> List(const std::string& subfolder,
                                                Sizes sizes) const override {
    QUORATE_TRY(check_());
    return folder_->List(subfolder, sizes);
  }

 private:
  const std::unique_ptr<Storage> folder_;
  const std::function<Status()> check_;
  std::atomic<std::uint64_t>& writes_;
};

// `tip` is that of the restored branch.
std::string FindWrongTip(const SimulatedArchive::Moment::Repository& known, bool is_end,
                         const std::optional<git::ObjectId>& tip) {
  SimulatedRepository& repository = *known.repository;
  if (tip ? !known.sent.contains(*tip) : is_end && !known.sent.empty()) {
    return fmt::format("its branch is at {}, where it was not", tip ? tip->ToHex() : "nothing");
  }
  if (repository.forgiven) {
    return {};
  }
  const std::lock_guard lock(repository.mutex);
  return repository.branch
      .OnRead(known.floor, tip ? std::optional(repository.commits.at(*tip)) : std::nullopt)
      .value_or("");
}

std::int64_t TrueTime() {
  return env::PosixClock().WallUnix().count();
}

// Null: it had not been created yet.
const SimulatedArchive::Moment::Repository* FindIn(const SimulatedArchive::Moment& moment,
                                                   const SimulatedRepository& repository) {
  const auto found = std::ranges::find_if(moment.repositories, [&](const auto& known) {
    return known.repository.get() == &repository;
  });
  return found == moment.repositories.end() ? nullptr : &*found;
}

}  // namespace

SimulatedArchive::SimulatedArchive(std::string folder) : folder_(std::move(folder)) {
  std::filesystem::create_directory(folder_);
}

archive::ArchiveFiles SimulatedArchive::OpenFor(NodeLife& life) {
  return archive::ArchiveFiles(std::make_unique<UnsteadyFolder>(
      std::make_unique<archive::Folder>(folder_, files_, std::to_string(life.node().id().value)),
      [this, &life]() -> Status {
        return away || life.dead() ? Error(Code::kUnavailable, "the archive is away") : Ok();
      },
      writes_));
}

// What was known before the moment must be restored, and nothing that was sent after it.
SimulatedArchive::Moment SimulatedArchive::Now(const RunState& place) {
  constexpr std::chrono::microseconds kInstant(2);
  Moment moment;
  for (const auto& repository : place.repositories()) {
    moment.repositories.push_back({.repository = repository,
                                   .state = repository->state.load(),
                                   .floor = repository->branch.floor()});
  }
  std::this_thread::sleep_for(kInstant);
  moment.until.unix_micros = TrueTime();
  std::this_thread::sleep_for(kInstant);
  for (Moment::Repository& known : moment.repositories) {
    if (known.state != known.repository->state.load()) {
      known.state.reset();
    }
    const std::lock_guard lock(known.repository->mutex);
    for (const auto& [commit, value] : known.repository->commits) {
      known.sent.insert(commit);
    }
  }
  return moment;
}

Result<SimulatedArchive::Moment> SimulatedArchive::End(RunState& place) {
  Moment moment = Now(place);
  moment.until = {};
  moment.is_end = true;
  for (Moment::Repository& known : moment.repositories) {
    if (known.state != RepositoryState::kThere) {
      continue;
    }
    const std::optional<git::ObjectId> tip = QUORATE_TRY(
        SimulatedClient(place, 0).ReadTip(*place.nodes().front()->life(), *known.repository));
    known.sent = tip ? std::set{*tip} : std::set<git::ObjectId>();
    known.lfs = QUORATE_TRY(
        SimulatedClient(place, 0).ReadLfs(*place.nodes().front()->life(), *known.repository));
  }
  return moment;
}

void SimulatedArchive::NoteWrongClock(std::chrono::microseconds ahead) {
  wrong_clocks_.push_back({.ahead = ahead.count(), .from = TrueTime()});
}

void SimulatedArchive::NoteRightClocks() {
  for (WrongClock& clock : wrong_clocks_) {
    clock.to = clock.to.value_or(TrueTime());
  }
}

// An error that no witness exposes moves the pushes of its time by as much. So the restore has at least what was known before
// the error, and at most what was sent until its end.
SimulatedArchive::Moment SimulatedArchive::AllowForClocks(const std::vector<Moment>& moments,
                                                          std::size_t index) const {
  Moment moment = moments[index];
  const std::int64_t time = moment.until.unix_micros;
  std::int64_t earliest = time;
  std::int64_t latest = time;
  for (const WrongClock& clock : wrong_clocks_) {
    const std::int64_t to = clock.to.value_or(TrueTime());
    // A segment refutes the time of a change only if it was written more than kClockSlack earlier.
    const bool may_be_unrefuted =
        clock.from + clock.ahead <= time + archive::kClockSlack && time < to + clock.ahead;
    moment.may_be_unplaced =
        moment.may_be_unplaced || (std::abs(clock.ahead) > archive::kClockSlack &&
                                   (index + 1 < moments.size() || may_be_unrefuted));
    if (std::abs(clock.ahead) > archive::kClockErrorUnseenMax) {
      continue;
    }
    if (clock.ahead > 0 && clock.from <= time && time <= to + clock.ahead) {
      earliest = std::min(earliest, std::max(clock.from, time - clock.ahead));
    } else if (clock.ahead < 0 && clock.from + clock.ahead <= time && time <= to) {
      latest = std::max(latest, std::min(to, time - clock.ahead));
    }
  }
  const auto time_of = [](const Moment& one) { return one.until.unix_micros; };
  const auto after = std::ranges::upper_bound(moments, earliest, {}, time_of);
  const auto later =
      std::min(std::ranges::lower_bound(moments, latest, {}, time_of), moments.end() - 1);
  for (Moment::Repository& known : moment.repositories) {
    const auto* const first =
        after == moments.begin() ? nullptr : FindIn(after[-1], *known.repository);
    const auto* const last = FindIn(*later, *known.repository);
    if (first == nullptr || last == nullptr || first->state != last->state) {
      known.state.reset();
    } else {
      known.floor = first->floor;
      known.sent = last->sent;
    }
  }
  return moment;
}

std::string SimulatedArchive::FindWrongRestore(const Moment& moment, NodeLife& empty) {
  const archive::ArchiveFiles files(std::make_unique<archive::Folder>(folder_, files_));
  archive::Until until = moment.until;
  until.now_unix_micros = TrueTime();
  const auto is_excused = [&moment](const Error& error) {
    return moment.may_be_unplaced && error.message().starts_with("a wrong clock");
  };
  const Result<archive::Contents> contents = archive::ReadContents(files, until);
  if (!contents) {
    return is_excused(contents.error()) ? "" : contents.error().ToString();
  }
  std::map<PartitionId, Status> ends;
  std::map<PartitionId, std::string> names;  // At that moment.
  std::map<PartitionId, std::string> accounts;
  const Status restored = archive::RestoreRepositories(
      files, *contents, {.until = until}, empty.node(),
      [&](const archive::ArchivedRepository& archived, const archive::Restored& one) {
        ends[archived.partition] = one.end;
        names[archived.partition] = archived.name;
        accounts[archived.partition] = fmt::format("restored up to entry {}, with warnings [{}]",
                                                   one.last.value, fmt::join(one.warnings, "; "));
      });
  if (!restored) {
    return restored.error().ToString();
  }
  for (const Moment::Repository& known : moment.repositories) {
    const std::string& name = known.repository->name;
    const auto end = ends.find(known.repository->partition);
    if (moment.is_end && known.state == RepositoryState::kGone && end != ends.end()) {
      return name + " was deleted, and is restored";
    }
    // A creation or deletion counts from the next manifest on, and a push at once.
    const bool is_promised = moment.is_end || (!known.repository->forgiven && known.floor > 0);
    if (!is_promised || known.state != RepositoryState::kThere) {
      continue;
    }
    if (end != ends.end() && !end->second && is_excused(end->second.error())) {
      continue;
    }
    if (end == ends.end() || !end->second) {
      return name + ": " + (end == ends.end() ? "it is missing" : end->second.error().ToString());
    }
    const auto tip = SimulatedClient::ReadRestoredTip(empty, names.at(end->first));
    const std::string wrong =
        tip ? FindWrongTip(known, moment.is_end, *tip) : tip.error().ToString();
    if (!wrong.empty()) {
      return fmt::format("{}: {}; {}", name, wrong, accounts.at(end->first));
    }
    const Result<std::string> lfs = SimulatedClient::ReadRestoredLfs(empty, names.at(end->first));
    if (!lfs || (moment.is_end && *lfs != known.lfs)) {
      return fmt::format("{} had\n{}and is restored with\n{}", name, known.lfs,
                         lfs ? *lfs : lfs.error().ToString());
    }
  }
  return {};
}

std::string SimulatedArchive::FindDamage() {
  const archive::ArchiveFiles files(std::make_unique<archive::Folder>(folder_, files_));
  const Result<archive::Contents> contents = archive::ReadContents(files, {});
  std::string found;
  const Status checked =
      contents ? archive::CheckFiles(
                     files, *contents, {}, {},
                     [&found](const archive::FileDamage& damage) { found = damage.message; })
               : Status(contents.error());
  return checked ? found : checked.error().ToString();
}

std::uint64_t SimulatedArchive::CountLfsFiles() const {
  std::set<std::string> stems;
  for (const std::filesystem::path& path : env::PathsBelow(folder_)) {
    if (const auto copy = archive::LfsCopy::Parse(path.filename().string())) {
      stems.insert(copy->stem);
    }
  }
  return stems.size();
}

std::string FindLag(const RunState& place) {
  for (const auto& node : place.all_nodes()) {  // A read replica may lead after a recovery.
    if (node->life() == nullptr) {
      continue;
    }
    const cluster::ArchiveDescription archive = node->life()->followers().DescribeArchive();
    if (!archive.failing.empty()) {
      return fmt::format("{} does not archive {}: {}", node->name(), archive.failing.front().first,
                         archive.failing.front().second);
    }
    if (archive.seconds > 0) {
      return fmt::format("the archive of {} is behind {}", node->name(), archive.unknown);
    }
  }
  return {};
}

}  // namespace quorate::sim
