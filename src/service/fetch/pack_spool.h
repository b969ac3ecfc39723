// PackSpool: the output of one `git upload-pack` or of one download, for any number of clients.
//
// One writer appends the output while the process runs. Every reader gets all of it from the first
// byte on, as soon as it is there. Readers that are close to each other share the same bytes in
// memory, and the others read files.
//
// The output is cut into segments. As long as the spool is *open*, each full segment becomes a file,
// so that more readers can join. The spool closes
//
//   - when its output exceeds `bytes_max`, or the cache is full;
//   - when the disk fails, or does not finish any write for a second.
//
// Readers of a closed spool continue. It keeps only what its slowest reader still needs: up to
// `bytes_max` in files and kMemorySegmentsMax segments in memory. The writer then waits for that
// reader. Meanwhile the server may cut off readers that are overdue (client.h).
//
// Safe from any thread. Owners are the cache, the writer, the readers and tasks on the disk's pool.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"
#include "net/asio.h"
#include "net/client.h"
#include "service/fetch/spool_disk.h"

namespace quorate::service {

class PackSpool : public std::enable_shared_from_this<PackSpool> {
 public:
  static constexpr std::size_t kSegmentBytes = SpoolDisk::kFileBytes;
  static constexpr std::size_t kMemorySegmentsMax = 16;

  // How the process ended.
  struct End {
    std::optional<Error> refusal{};  // There was no process, or a download has failed.
    int status = 0;                  // Its exit status, or 128 + signal.
    std::string errors{};            // Its stderr.
  };

  // Bytes of the output, valid as long as `owner` exists.
  struct Piece {
    std::shared_ptr<const char> owner{};
    std::string_view bytes{};
  };

  // Belongs to the strand of its client. Destroying it leaves the spool.
  class Reader {
   public:
    Reader(std::shared_ptr<PackSpool> spool, net::Client& client)
        : spool_(std::move(spool)), client_(client) {}
    ~Reader() { spool_->Leave(*this); }

    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    // Waits for the next bytes. Returns an empty piece at the end.
    //   kCancelled  Cancel() was called
    // Other errors are those of the file system.
    Awaitable<Result<Piece>> Next();
    // Ends a Next() that waits for output.
    void Cancel();
    // REQUIRES: Next() returned an empty piece.
    End end() const { return spool_->ReadEnd(); }

   private:
    friend class PackSpool;

    const std::shared_ptr<PackSpool> spool_;
    net::Client& client_;
    // Guarded by the spool's mutex.
    std::uint64_t position_ = 0;
    bool cancelled_ = false;
    std::optional<Result<std::shared_ptr<const char>>> loaded_;  // The segment at position_.
  };

  PackSpool(std::shared_ptr<SpoolDisk> disk, std::uint64_t bytes_max)
      : disk_(std::move(disk)), bytes_max_(bytes_max) {}
  ~PackSpool();

  PackSpool(const PackSpool&) = delete;
  PackSpool& operator=(const PackSpool&) = delete;

  // Returns null if the spool is closed, or if all readers have left before the end. `client`
  // outlives the reader.
  std::unique_ptr<Reader> Join(net::Client& client);

  // The writer calls the following one after the other.

  // `call` is called once when the last reader leaves before the end, and at once if that has
  // happened already. It must not call the spool. Null: no call any more.
  void OnAbandoned(std::function<void()> call);
  // Waits until there is space for more output, and returns a buffer for it. Returns an empty buffer
  // if all readers have left.
  Awaitable<std::span<char>> FreeBuffer();
  // `size` bytes were written to the buffer from FreeBuffer(). `reserve` makes space for another file
  // (SpoolDisk::Reserve()). It must not call the spool.
  void Append(std::size_t size, const std::function<bool()>& reserve);
  void Finish(End end, const std::function<bool()>& reserve);
  // Whether more readers can join.
  bool is_open() const;
  // Represents all readers. It is overdue if each of them is, and cutting it off cuts off all.
  net::Client& client() { return client_; }

 private:
  using Bytes = std::shared_ptr<const char>;
  enum class Place : std::uint8_t { kMemory, kWriting, kFile };
  struct Waiting {
    Reader* reader;
    Callback<bool> wake;
  };
  struct Segment {
    std::shared_ptr<char[]> memory{};    // Null once it is a file.
    std::weak_ptr<const char> recent{};  // What readers hold of the file.
    std::size_t size = 0;
    Place place = Place::kMemory;
    std::string path{};
    std::vector<Waiting> loading{};  // Readers that wait for the file.
  };

  End ReadEnd() const;
  void Leave(const Reader& reader);
  void CutOffReaders();
  // Returns what Next() returns, or nullopt if it must wait.
  std::optional<Result<Piece>> Take(Reader& reader);
  // Calls `done` when Take() may have something.
  void Await(Reader& reader, Callback<bool> done);
  void FinishLoad(std::uint64_t number, Result<std::string> read);
  void FinishWrite(std::uint64_t number, const Status& written, std::string path);
  void AwaitSpace(Callback<bool> done);
  void OnWriterStalls();

  Segment* Find(std::uint64_t number) QUORATE_REQUIRES(mutex_);
  Bytes InMemory(const Segment& segment) const QUORATE_REQUIRES(mutex_);
  void Load(std::uint64_t number, Segment& segment) QUORATE_REQUIRES(mutex_);
  void Seal(const std::function<bool()>& reserve) QUORATE_REQUIRES(mutex_);
  void GiveUpDisk(const Error& reason) QUORATE_REQUIRES(mutex_);
  void Close() QUORATE_REQUIRES(mutex_);
  void DropPassed() QUORATE_REQUIRES(mutex_);
  void WakeReaders() QUORATE_REQUIRES(mutex_);
  void WakeWriter() QUORATE_REQUIRES(mutex_);

  const std::shared_ptr<SpoolDisk> disk_;
  const std::uint64_t bytes_max_;
  net::Client client_{[this] { CutOffReaders(); }};

  mutable Mutex mutex_;  // Guards the members below, and those of the readers.
  std::deque<Segment> segments_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t first_ QUORATE_GUARDED_BY(mutex_) = 0;    // The number of segments_.front().
  std::uint64_t size_ QUORATE_GUARDED_BY(mutex_) = 0;     // Of the output so far.
  std::size_t in_memory_ QUORATE_GUARDED_BY(mutex_) = 0;  // Segments that are not yet files.
  std::size_t in_files_ QUORATE_GUARDED_BY(mutex_) = 0;   // Segments that are files, or become one.
  std::size_t writing_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t written_ QUORATE_GUARDED_BY(mutex_) = 0;  // Counts ended writes.
  bool open_ QUORATE_GUARDED_BY(mutex_) = true;
  bool disk_failed_ QUORATE_GUARDED_BY(mutex_) = false;
  bool abandoned_ QUORATE_GUARDED_BY(mutex_) = false;
  std::optional<End> end_ QUORATE_GUARDED_BY(mutex_);
  std::vector<Reader*> readers_ QUORATE_GUARDED_BY(mutex_);
  std::vector<Waiting> waiting_ QUORATE_GUARDED_BY(mutex_);  // For more output.
  std::function<void()> on_abandoned_ QUORATE_GUARDED_BY(mutex_);

  Callback<bool> writer_;                       // Set while the writer waits for space.
  std::uint64_t written_before_ = 0;            // written_ when that wait began.
  std::chrono::nanoseconds held_up_by_disk_{};  // While readers waited, too.
  std::optional<net::Client::Wait> late_;       // Set while the writer waits for late readers.
};

}  // namespace quorate::service
