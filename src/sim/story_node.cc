#include "sim/story_node.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <set>
#include <utility>

#include "base/check.h"
#include "sim/synced_files.h"

namespace quorate::sim {
namespace {

using std::filesystem::path;

constexpr int kStorageThreads = 4;  // As few as a server has.
constexpr std::chrono::milliseconds kRequestsPatience(500);
constexpr std::chrono::seconds kStartPatience(10);

// The last bytes of the store's own log that no sync covered may be lost.
void LoseUnsynced(const path& from, const path& to, Prng& prng) {
  const std::uint64_t synced = SyncedBytes(from);
  std::filesystem::copy_file(from, to);
  const std::uint64_t size = std::filesystem::file_size(to);
  if (size > synced) {
    std::filesystem::resize_file(to, synced + prng.Below(size - synced + 1));
  }
}

void CopyAsAfterPowerCut(const path& from, const path& to, Prng& prng) {
  std::filesystem::create_directories(to);
  const std::filesystem::directory_iterator entries(from);
  const std::set<path> sorted(begin(entries),
                              end(entries));  // The seed's numbers go to the same files.
  for (const path& one : sorted) {
    const path target = to / one.filename();
    if (is_directory(one)) {
      CopyAsAfterPowerCut(one, target, prng);
    } else if (one.extension() == ".log") {
      LoseUnsynced(one, target, prng);
    } else if (is_regular_file(one)) {
      copy_file(one, target);
    }
  }
}

// As a server ends: requests under way may finish, and are refused in the end. Clients hold a life
// only during a request.
void End(const std::shared_ptr<NodeLife>& life, std::chrono::milliseconds patience) {
  for (; life.use_count() > 1; patience -= std::chrono::milliseconds(1)) {
    if (patience == std::chrono::milliseconds(0)) {
      life->node().GiveUp();
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  life->Close();
}

// Git prefers newer packs, so the times of files must be those of the story.
void SetTime(const std::string& path) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const timespec time{.tv_sec = std::chrono::duration_cast<std::chrono::seconds>(now).count(),
                      .tv_nsec = 0};
  const std::array times{time, time};
  static_cast<void>(::utimensat(AT_FDCWD, path.c_str(), times.data(), 0));  // It may be gone again.
}

}  // namespace

Status StillDisk::CreateDirectories(const std::string& path) {
  const std::shared_lock lock(changing_);
  return below().CreateDirectories(path);
}
Status StillDisk::RemoveAll(const std::string& path) {
  const std::shared_lock lock(changing_);
  return below().RemoveAll(path);
}
Status StillDisk::WriteFile(const std::string& path, std::string_view contents) {
  const std::shared_lock lock(changing_);
  QUORATE_TRY(below().WriteFile(path, contents));
  SetTime(path);
  return Ok();
}
Status StillDisk::Rename(const std::string& from, const std::string& to) {
  const std::shared_lock lock(changing_);
  QUORATE_TRY(below().Rename(from, to));
  SetTime(to);
  return Ok();
}

NodeLife::NodeLife(std::string data, std::string name, StoryLog& log)
    : name_(std::move(name)),
      logger_(log, name_),
      world_(std::move(data), cluster::LogMode::kRaft, kStorageThreads) {
}

Status NodeLife::Open() {
  world_.node =
      QUORATE_TRY(cluster::Node::Open(world_.options, world_.EnvWith(disk_, children_, logger_)));
  return Ok();
}

StoryNode::StoryNode(std::string name, std::string folder, peer::MemoryNetwork& network,
                     StoryLog& log, Configure configure)
    : name_(std::move(name)),
      folder_(std::move(folder)),
      network_(network),
      log_(log),
      configure_(std::move(configure)) {
}

StoryNode::~StoryNode() {
  if (life() != nullptr) {
    Stop();
  }
}

std::shared_ptr<NodeLife> StoryNode::life() const {
  const std::lock_guard lock(mutex_);
  return life_;
}

std::shared_ptr<NodeLife> StoryNode::TakeLife() {
  const std::lock_guard lock(mutex_);
  QUORATE_CHECK(life_ != nullptr);
  wants_restart_ = false;
  return std::exchange(life_, nullptr);
}

Status StoryNode::Start(const std::vector<std::string>& join) {
  auto life = std::make_shared<NodeLife>(data(), name_, log_);
  cluster::NodeOptions& options = life->world().options;
  wants_restart_ = false;
  options.peer_address = address_;
  options.on_old_directory = [this, &process = *life] {
    if (!process.dead()) {
      wants_restart_ = true;
    }
  };
  options.on_old_copy = [this, &process = *life] { OnOldCopy(process); };
  options.cancelled = [this, end = std::chrono::steady_clock::now() + kStartPatience] {
    const bool late = std::chrono::steady_clock::now() > end;
    if (late) {
      wants_restart_ = true;
    }
    return late;
  };
  options.join = join;
  options.links = [this](peer::Identity& self,
                         peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
    return network_.NewLinks(self, std::move(handlers));
  };
  configure_(options);
  QUORATE_TRY(life->Open());
  const std::lock_guard lock(mutex_);
  life_ = std::move(life);
  return Ok();
}

void StoryNode::OnOldCopy(NodeLife& life) {
  if (life.dead()) {
    return;
  }
  if (!restored_.exchange(false)) {
    log_.NoteSurprise(name_ + " is taken for an old copy");
  }
  life.Die();
  network_.Kill(address_);
  wants_restart_ = true;
}

void StoryNode::EndForRestart(Prng& prng) {
  if (life() == nullptr) {
    return;
  }
  if (life()->dead()) {
    CutPower(prng);
  } else {
    Stop();
  }
}

void StoryNode::Stop() {
  End(TakeLife(), kRequestsPatience);
}

// What the process does after its end is heard by nobody, and its disk is a copy made at that moment.
void StoryNode::CutPower(Prng& prng) {
  std::shared_ptr<NodeLife> life = TakeLife();
  life->Die();
  network_.Kill(address_);
  const std::string before = data();
  {
    const auto still = life->disk().Hold();
    ++generation_;
    CopyAsAfterPowerCut(before, data(), prng);
  }
  ending_.emplace_back([life = std::move(life), before]() mutable {
    End(life, std::chrono::milliseconds(0));
    life.reset();
    std::filesystem::remove_all(before);
  });
}

void StoryNode::CopyDisk() {
  QUORATE_CHECK(life() == nullptr);
  std::filesystem::copy(data(), folder_ + "/copy", std::filesystem::copy_options::recursive);
}

void StoryNode::RestoreDisk() {
  LoseDisk();
  std::filesystem::rename(folder_ + "/copy", data());
  restored_ = true;
}

void StoryNode::LoseDisk() {
  QUORATE_CHECK(life() == nullptr);
  std::filesystem::remove_all(data());
  ++generation_;
  log_.Forget(name_);
}

}  // namespace quorate::sim
