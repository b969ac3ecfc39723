#include "cluster/disk/disk_times.h"

#include <algorithm>
#include <utility>

namespace quorate::cluster {
namespace {

constexpr std::uint64_t kSmallWorkBytesMax = 1 << 20;
constexpr std::uint64_t kSlowestDiskBytesPerSecond = 2 << 20;
constexpr std::chrono::seconds kMeasuredEvery(1);
// Every second tick at rest finds it passed. That leaves kSyncSamplesMin samples within kSyncsKeptFor.
constexpr std::chrono::milliseconds kMeasuredAtRestEvery(3500);
// The median covers the syncs of this time, and older ones if there are too few.
constexpr std::chrono::seconds kSyncsRecentFor(3);
constexpr std::size_t kSyncSamplesMin = 3;
constexpr std::size_t kManySyncSamples = 15;
constexpr std::chrono::seconds kSyncsKeptFor(15);

}  // namespace

bool DiskTimes::Open::is_large() const {
  return work == DiskWork::kSyncOfAll || bytes > kSmallWorkBytesMax;
}

bool DiskTimes::Open::is_of_store() const {
  return work == DiskWork::kStoreWrite || work == DiskWork::kStoreSync;
}

DiskTimes::Operation::Operation(DiskTimes& times, std::string_view path, DiskWork work,
                                std::uint64_t bytes)
    : times_(times), begun_(times.clock_.Monotonic()) {
  const MutexLock lock(times_.mutex_);
  volume_ = times_.Find(path);
  if (volume_ == nullptr) {
    return;
  }
  if (work == DiskWork::kWrite) {
    volume_->written += bytes;
  } else if (work == DiskWork::kSyncOfAll) {
    bytes = times_.TakeWritten(*volume_);
  }
  open_ = volume_->open.insert(volume_->open.end(),
                               {.work = work, .bytes = bytes, .since = times_.now_});
}

DiskTimes::Operation::~Operation() {
  if (volume_ == nullptr) {
    return;
  }
  const std::chrono::nanoseconds took = times_.clock_.Monotonic() - begun_;
  const MutexLock lock(times_.mutex_);
  const Open ended = *open_;
  volume_->open.erase(open_);
  if (ended.work == DiskWork::kProbe) {
    volume_->probing = false;
  } else {
    times_.used_at_ = begun_ + took;
  }
  // The store makes one write at a time, so the others have not had their turn yet.
  if (ended.work == DiskWork::kStoreSync || (ended.is_of_store() && ended.is_large())) {
    for (Open& other : volume_->open) {
      if (other.is_of_store()) {
        other.since = times_.now_;
        other.queued = true;
      }
    }
  }
  if (!failed_ && ended.work != DiskWork::kWrite && ended.work != DiskWork::kStoreWrite) {
    times_.NoteSync(*volume_, ended, took);
  }
}

DiskTimes::DiskTimes(std::string data, const env::Clock& clock, env::Metrics& metrics)
    : data_(std::move(data)), clock_(clock), metrics_(metrics) {
  const MutexLock lock(mutex_);
  Add(data_, ".");
  Add(data_ + "/db", "db");
  Add(data_ + "/partitions", "partitions");
}

void DiskTimes::Add(std::string path, const std::string& name) {
  const auto syncs = [&](const char* size) -> env::Histogram& {
    return metrics_.GetHistogram("quorate_disk_sync_seconds", "Single syncs of a volume.",
                                 {{"volume", name}, {"size", size}}, env::LatencyBounds());
  };
  volumes_.push_back(
      {.path = std::move(path),
       .name = name,
       .small_syncs = syncs("small"),
       .large_syncs = syncs("large"),
       .wait = metrics_.GetGauge("quorate_disk_wait_seconds",
                                 "The age of the oldest small write or sync that has not ended.",
                                 {{"volume", name}})});
}

DiskTimes::Volume* DiskTimes::Find(std::string_view path) {
  const auto found = std::find_if(volumes_.rbegin(), volumes_.rend(), [path](const Volume& one) {
    return path.starts_with(one.path) &&
           (path.size() == one.path.size() || path[one.path.size()] == '/');
  });
  return found == volumes_.rend() ? nullptr : &*found;
}

void DiskTimes::NoteMount(const std::string& path) {
  const MutexLock lock(mutex_);
  const Volume* const above = Find(path);
  if (above == nullptr) {
    return;
  }
  if (above->path != path) {
    Add(path, path.substr(data_.size() + 1));
  }
  Find(path)->mounted = true;
}

bool DiskTimes::WasUsedWithin(std::chrono::nanoseconds span) {
  const auto is_busy = [](const Volume& volume) {
    return std::ranges::any_of(volume.open,
                               [](const Open& open) { return open.work != DiskWork::kProbe; });
  };
  const MutexLock lock(mutex_);
  return std::ranges::any_of(volumes_, is_busy) ||
         (used_at_ && clock_.Monotonic() - *used_at_ < span);
}

// A sync of the file system of DATA covers the folders that are no mounts.
std::uint64_t DiskTimes::TakeWritten(const Volume& synced) {
  std::uint64_t bytes = 0;
  for (Volume& volume : volumes_) {
    if (&volume == &synced || (&synced == &volumes_.front() && !volume.mounted)) {
      bytes += std::exchange(volume.written, 0);
    }
  }
  return bytes;
}

void DiskTimes::NoteSync(Volume& volume, const Open& sync, std::chrono::nanoseconds took) {
  (sync.is_large() ? volume.large_syncs : volume.small_syncs)
      .Observe(std::chrono::duration<double>(took).count());
  volume.answered_at = now_;
  // Other files and folders may have had nothing to write.
  if (sync.work == DiskWork::kSync || sync.is_large() || sync.queued) {
    return;
  }
  volume.measured_at = std::max(volume.measured_at, sync.since);
  if (volume.samples.empty() || volume.samples.back().at < now_) {
    volume.samples.push_back({.at = now_, .took = took});
  }
}

std::vector<DiskTimes::State> DiskTimes::Tick(std::chrono::milliseconds elapsed) {
  const MutexLock lock(mutex_);
  const std::chrono::milliseconds skipped =
      std::max((elapsed + kPeriod / 2) / kPeriod - 1, std::int64_t{0}) * kPeriod;
  now_ += kPeriod + skipped;
  std::vector<State> states;
  states.reserve(volumes_.size());
  for (Volume& volume : volumes_) {
    for (Open& open : volume.open) {
      open.since += skipped;
    }
    states.push_back(Describe(volume));
    volume.wait.Set(std::chrono::duration<double>(states.back().oldest).count());
  }
  return states;
}

DiskTimes::State DiskTimes::Describe(Volume& volume) {
  State state{
      .name = volume.name, .silent = now_ - volume.answered_at, .sync_time = MedianSync(volume)};
  state.is_busy = !volume.open.empty();
  state.syncs_often = volume.samples.size() >= kManySyncSamples;
  const bool store_is_busy = std::ranges::any_of(
      volume.open, [](const Open& open) { return open.is_of_store() && open.is_large(); });
  for (const Open& open : volume.open) {
    const std::chrono::milliseconds age = now_ - open.since;
    if (age < std::chrono::seconds(open.bytes / kSlowestDiskBytesPerSecond)) {
      state.moves_much_data = true;
    }
    if (open.is_large() || (open.is_of_store() && store_is_busy)) {
      continue;
    }
    state.oldest = std::max(state.oldest, age);
    if (open.is_of_store()) {
      state.oldest_store = std::max(state.oldest_store, age);
    } else if (open.work == DiskWork::kProbe) {
      state.probe = age;
    }
  }
  return state;
}

std::chrono::microseconds DiskTimes::MedianSync(Volume& volume) {
  std::deque<Sample>& samples = volume.samples;
  while (!samples.empty() &&
         now_ - samples.front().at >=
             (samples.size() > kSyncSamplesMin ? kSyncsRecentFor : kSyncsKeptFor)) {
    samples.pop_front();
  }
  if (samples.size() < kSyncSamplesMin) {
    return {};
  }
  std::vector<Sample> sorted(samples.begin(), samples.end());
  std::ranges::sort(sorted, {}, &Sample::took);
  return std::chrono::ceil<std::chrono::microseconds>(sorted[(sorted.size() - 1) / 2].took);
}

std::optional<std::string> DiskTimes::TakeFolderToProbe(bool at_rest) {
  const std::chrono::milliseconds every = at_rest ? kMeasuredAtRestEvery : kMeasuredEvery;
  const MutexLock lock(mutex_);
  // DATA itself needs no probe while it shares the file system of the log or of the objects.
  const bool data_is_apart = volumes_[1].mounted && volumes_[2].mounted;
  Volume* next = nullptr;
  for (Volume& volume : volumes_) {
    const bool due = !volume.probing && now_ - volume.measured_at >= every &&
                     (data_is_apart || &volume != &volumes_.front());
    if (due && (next == nullptr || volume.measured_at < next->measured_at)) {
      next = &volume;
    }
  }
  if (next == nullptr) {
    return std::nullopt;
  }
  next->probing = true;
  next->measured_at = now_;
  return next->path;
}

}  // namespace quorate::cluster
