#include "service/fetch/pack_spool.h"

#include <algorithm>
#include <ranges>

#include "net/hop.h"

namespace quorate::service {
namespace {

constexpr std::chrono::seconds kDiskTimeout{1};

}  // namespace

PackSpool::~PackSpool() {
  std::vector<std::string> paths;
  for (Segment& segment : segments_) {
    if (segment.place == Place::kFile) {
      paths.push_back(std::move(segment.path));
    }
  }
  disk_->RemoveLater(std::move(paths));
}

std::unique_ptr<PackSpool::Reader> PackSpool::Join(net::Client& client) {
  const MutexLock lock(mutex_);
  if (!open_ || abandoned_ || client_.is_cut_off()) {
    return nullptr;
  }
  auto reader = std::make_unique<Reader>(shared_from_this(), client);
  readers_.push_back(reader.get());
  return reader;
}

void PackSpool::Leave(const Reader& reader) {
  const MutexLock lock(mutex_);
  std::erase(readers_, &reader);
  if (!readers_.empty()) {
    DropPassed();
  } else if (!end_) {
    abandoned_ = true;
    if (on_abandoned_) {
      std::exchange(on_abandoned_, nullptr)();
    }
    WakeWriter();
  }
}

Awaitable<Result<PackSpool::Piece>> PackSpool::Reader::Next() {
  for (;;) {
    std::optional<Result<Piece>> taken = spool_->Take(*this);
    if (taken) {
      co_return std::move(*taken);
    }
    auto start = [this](Callback<bool> done) { spool_->Await(*this, std::move(done)); };
    co_await net::AwaitCallback<bool>(std::move(start));
  }
}

void PackSpool::Reader::Cancel() {
  const MutexLock lock(spool_->mutex_);
  cancelled_ = true;
  spool_->WakeReaders();
}

std::optional<Result<PackSpool::Piece>> PackSpool::Take(Reader& reader) {
  const MutexLock lock(mutex_);
  if (reader.cancelled_) {
    return Error(Code::kCancelled, "the client went away");
  }
  if (reader.position_ == size_) {
    return end_ ? std::optional<Result<Piece>>(Piece{}) : std::nullopt;
  }
  const Segment& segment = *Find(reader.position_ / kSegmentBytes);
  Bytes owner = InMemory(segment);
  if (reader.loaded_) {
    Result<Bytes> loaded = *std::exchange(reader.loaded_, std::nullopt);
    if (!loaded) {
      return std::move(loaded).error();
    }
    owner = *std::move(loaded);
  }
  if (owner == nullptr) {
    return std::nullopt;
  }
  const std::size_t begin = reader.position_ % kSegmentBytes;
  const std::string_view bytes(owner.get() + begin, segment.size - begin);
  reader.position_ += bytes.size();
  DropPassed();
  return Piece{.owner = std::move(owner), .bytes = bytes};
}

void PackSpool::Await(Reader& reader, Callback<bool> done) {
  const MutexLock lock(mutex_);
  if (reader.position_ < size_) {
    const std::uint64_t number = reader.position_ / kSegmentBytes;
    Segment& segment = *Find(number);
    if (InMemory(segment) == nullptr) {
      segment.loading.push_back({&reader, std::move(done)});
      if (segment.loading.size() == 1) {
        Load(number, segment);
      }
      return;
    }
  } else if (!end_ && !reader.cancelled_) {
    waiting_.push_back({&reader, std::move(done)});
    return;
  }
  std::move(done)(true);
}

// All readers that wait for the file share one read of it.
void PackSpool::Load(std::uint64_t number, Segment& segment) {
  disk_->pool().Post([self = shared_from_this(), number, path = segment.path, size = segment.size] {
    self->FinishLoad(number, self->disk_->Read(path, size));
  });
}

void PackSpool::FinishLoad(std::uint64_t number, Result<std::string> read) {
  Result<Bytes> bytes = Bytes();
  if (read) {
    const auto text = std::make_shared<const std::string>(*std::move(read));
    bytes = Bytes(text, text->data());
  } else {
    bytes = std::move(read).error();
  }
  const MutexLock lock(mutex_);
  Segment& segment = *Find(number);  // It stays as long as a reader waits for it.
  if (bytes) {
    segment.recent = *bytes;
  } else {
    GiveUpDisk(bytes.error());
  }
  for (Waiting& waiting : std::exchange(segment.loading, {})) {
    waiting.reader->loaded_ = bytes;
    std::move(waiting.wake)(true);
  }
}

bool PackSpool::is_open() const {
  const MutexLock lock(mutex_);
  return open_ && !abandoned_;
}

PackSpool::End PackSpool::ReadEnd() const {
  const MutexLock lock(mutex_);
  return *end_;
}

void PackSpool::CutOffReaders() {
  const MutexLock lock(mutex_);
  for (const Reader* reader : readers_) {
    reader->client_.CutOff();
  }
}

void PackSpool::OnAbandoned(std::function<void()> call) {
  const MutexLock lock(mutex_);
  if (abandoned_ && call) {
    call();
  } else {
    on_abandoned_ = std::move(call);
  }
}

Awaitable<std::span<char>> PackSpool::FreeBuffer() {
  for (;;) {
    {
      const MutexLock lock(mutex_);
      late_.reset();
      if (abandoned_) {
        co_return std::span<char>();
      }
      if (segments_.empty() || segments_.back().size == kSegmentBytes) {
        if (in_memory_ < kMemorySegmentsMax) {
          segments_.push_back({.memory = std::make_shared_for_overwrite<char[]>(kSegmentBytes)});
          in_memory_ += 1;
        }
      }
      Segment& tail = segments_.back();
      if (tail.size < kSegmentBytes) {
        co_return std::span(tail.memory.get() + tail.size, kSegmentBytes - tail.size);
      }
    }
    auto start = [this](Callback<bool> done) { AwaitSpace(std::move(done)); };
    std::function<Awaitable<void>()> tick = [this]() -> Awaitable<void> {
      OnWriterStalls();
      co_return;
    };
    const std::chrono::nanoseconds before = disk_->clock().Monotonic();
    const bool by_disk =
        co_await net::AwaitWithTicks<bool>(kDiskTimeout, std::move(tick), std::move(start));
    const MutexLock lock(mutex_);
    if (by_disk && !waiting_.empty() && !disk_failed_) {
      held_up_by_disk_ += disk_->clock().Monotonic() - before;
      if (held_up_by_disk_ > kDiskTimeout) {
        GiveUpDisk(Error(Code::kUnavailable,
                         "the disk is slower than the process that writes the answer"));
      }
    }
  }
}

void PackSpool::AwaitSpace(Callback<bool> done) {
  const MutexLock lock(mutex_);
  written_before_ = written_;
  if (abandoned_ || in_memory_ < kMemorySegmentsMax) {
    std::move(done)(false);
  } else {
    writer_ = std::move(done);
  }
}

// The writer has waited for a second.
void PackSpool::OnWriterStalls() {
  const MutexLock lock(mutex_);
  if (writing_ > 0 && written_ == written_before_) {
    GiveUpDisk(Error(Code::kUnavailable, "the disk does not finish any write"));
    return;
  }
  written_before_ = written_;
  net::Client::Time due = net::Client::Time::min();
  std::vector<net::Client*> clients;
  for (const Reader* reader : readers_) {
    due = std::max(due, reader->client_.due());
    clients.push_back(&reader->client_);
  }
  late_.reset();
  if (!clients.empty() && due != net::Client::Time::max()) {
    late_.emplace(client_, net::Client::Side::kReads, due);
  }
  if (!waiting_.empty()) {
    if (net::Client* const overdue = net::MostOverdue(clients, disk_->clock().Monotonic())) {
      overdue->CutOff();
    }
  }
}

void PackSpool::Append(std::size_t size, const std::function<bool()>& reserve) {
  const MutexLock lock(mutex_);
  Segment& tail = segments_.back();
  tail.size += size;
  size_ += size;
  if (tail.size == kSegmentBytes) {
    Seal(reserve);
  }
  WakeReaders();
}

void PackSpool::Finish(End end, const std::function<bool()>& reserve) {
  const MutexLock lock(mutex_);
  if (end.refusal || end.status != 0) {
    Close();
  }
  if (!segments_.empty() && segments_.back().size < kSegmentBytes) {
    if (segments_.back().size == 0) {
      segments_.pop_back();
      in_memory_ -= 1;
    } else if (open_) {
      Seal(reserve);
    }
  }
  end_ = std::move(end);
  WakeReaders();
}

// The last segment is complete. An open spool writes each segment to a file, and a closed one only
// those for which there is little space in memory.
void PackSpool::Seal(const std::function<bool()>& reserve) {
  if (size_ > bytes_max_) {
    Close();
  }
  const bool is_memory_short = in_memory_ > kMemorySegmentsMax / 2 && writing_ < kMemorySegmentsMax;
  if (!open_ && !is_memory_short) {
    return;
  }
  if (disk_failed_ || in_files_ * kSegmentBytes >= bytes_max_ || !reserve()) {
    Close();
    return;
  }
  Segment& segment = segments_.back();
  segment.place = Place::kWriting;
  segment.path = disk_->NewPath();
  in_files_ += 1;
  writing_ += 1;
  const std::uint64_t number = first_ + segments_.size() - 1;
  disk_->pool().Post([self = shared_from_this(), number, path = segment.path,
                      memory = segment.memory, size = segment.size] {
    const Status written = self->disk_->Write(path, std::string_view(memory.get(), size));
    self->FinishWrite(number, written, path);
  });
}

void PackSpool::FinishWrite(std::uint64_t number, const Status& written, std::string path) {
  const MutexLock lock(mutex_);
  writing_ -= 1;
  written_ += 1;
  Segment* const segment = Find(number);
  if (written && segment != nullptr) {
    segment->place = Place::kFile;
    segment->recent = InMemory(*segment);
    segment->memory = nullptr;
    in_memory_ -= 1;
    WakeWriter();
    return;
  }
  in_files_ -= 1;
  disk_->RemoveLater({std::move(path)});
  if (segment != nullptr) {
    segment->place = Place::kMemory;
  }
  if (!written) {
    GiveUpDisk(written.error());
  }
}

PackSpool::Segment* PackSpool::Find(std::uint64_t number) {
  return number < first_ ? nullptr : &segments_[number - first_];
}

PackSpool::Bytes PackSpool::InMemory(const Segment& segment) const {
  return segment.memory ? Bytes(segment.memory, segment.memory.get()) : segment.recent.lock();
}

void PackSpool::GiveUpDisk(const Error& reason) {
  if (!disk_failed_) {
    disk_failed_ = true;
    disk_->Rest(reason);
  }
  Close();
}

void PackSpool::Close() {
  open_ = false;
  DropPassed();
}

// Drops the segments of a closed spool that no reader needs.
void PackSpool::DropPassed() {
  if (open_ || readers_.empty()) {
    return;
  }
  const auto position = [](const Reader* reader) { return reader->position_; };
  const std::uint64_t passed = position(*std::ranges::min_element(readers_, {}, position));
  std::vector<std::string> paths;
  while (!segments_.empty() && (first_ + 1) * kSegmentBytes <= passed) {
    Segment& segment = segments_.front();
    if (segment.place == Place::kFile) {
      in_files_ -= 1;
      paths.push_back(std::move(segment.path));
    } else {
      in_memory_ -= 1;
    }
    segments_.pop_front();
    first_ += 1;
  }
  disk_->RemoveLater(std::move(paths));
  WakeWriter();
}

void PackSpool::WakeReaders() {
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    std::move(waiting.wake)(true);
  }
}

void PackSpool::WakeWriter() {
  if (writer_ && (abandoned_ || in_memory_ < kMemorySegmentsMax)) {
    std::exchange(writer_, nullptr)(writing_ > 0);
  }
}

}  // namespace quorate::service
