// MappedFile: the bytes of a file that never changes, on the real file system.
//
// Normally a page that cannot be read ends the process with SIGBUS, for example after a disk error or
// a truncation. Here such a page reads as zeros, and failed() becomes true.
//
// Holds no file descriptor. The bytes stay readable after the file is removed. Safe from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace quorate::env {

class MappedFile {
 public:
  // Fails like FileSystem::ReadFile().
  static Result<std::unique_ptr<MappedFile>> Open(const std::string& path);
  ~MappedFile();

  MappedFile(const MappedFile&) = delete;
  MappedFile& operator=(const MappedFile&) = delete;

  std::string_view bytes() const { return bytes_; }
  // Check it after reading bytes that no checksum covers.
  bool failed() const { return failed_.load(std::memory_order_relaxed); }
  // Whether the path still names this file, unchanged, and no read has failed.
  bool IsCurrent() const;

 private:
  struct Identity {
    std::uint64_t inode = 0;
    std::uint64_t size = 0;
    std::int64_t changed_nanos = 0;

    friend bool operator==(const Identity&, const Identity&) = default;
  };

  MappedFile(std::string path, Identity identity) : path_(std::move(path)), identity_(identity) {}
  Status Read(int fd);
  Status Map(int fd);

  const std::string path_;
  const Identity identity_;
  std::string copy_;         // The bytes of a small file, or
  void* mapping_ = nullptr;  // those of a larger one.
  std::string_view bytes_;
  std::atomic<bool> failed_ = false;
};

}  // namespace quorate::env
