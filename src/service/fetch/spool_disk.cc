#include "service/fetch/spool_disk.h"

#include "base/bytes.h"
#include "base/crc32c.h"

namespace quorate::service {
namespace {

constexpr std::chrono::seconds kRest{60};
constexpr std::size_t kChecksumBytes = 8;

// It ends each file, because a tar has no checksum of its own.
std::string ChecksumOf(std::string_view bytes) {
  std::string checksum;
  AppendBigEndian64(checksum, Crc32c(bytes));
  return checksum;
}

}  // namespace

bool SpoolDisk::Reserve() {
  std::uint64_t used = used_.load();
  do {
    if (used + kFileBytes > bytes_max_) {
      return false;
    }
  } while (!used_.compare_exchange_weak(used, used + kFileBytes));
  deps_.bytes.Add(kFileBytes);
  return true;
}

std::string SpoolDisk::NewPath() {
  return directory_ + "/" + std::to_string(next_name_.fetch_add(1));
}

Status SpoolDisk::Write(const std::string& path, std::string_view bytes) {
  if (!LeavesSpace()) {
    return Error(Code::kResourceExhausted, "the disk has no space for the pack cache");
  }
  const auto file = QUORATE_TRY(deps_.files.NewFile(path));
  QUORATE_TRY(file->Append(bytes));
  QUORATE_TRY(file->Append(ChecksumOf(bytes)));
  return file->Close();
}

Result<std::string> SpoolDisk::Read(const std::string& path, std::size_t size) {
  std::string bytes = QUORATE_TRY(deps_.files.ReadRange(path, 0, size + kChecksumBytes));
  const std::string_view stored = bytes;
  if (stored.size() < size || stored.substr(size) != ChecksumOf(stored.substr(0, size))) {
    return Error(Code::kInternal, "a file of the pack cache is damaged: " + path);
  }
  bytes.resize(size);
  return bytes;
}

void SpoolDisk::RemoveLater(std::vector<std::string> paths) {
  if (paths.empty()) {
    return;
  }
  used_.fetch_sub(paths.size() * kFileBytes);
  deps_.bytes.Add(-static_cast<double>(paths.size() * kFileBytes));
  deps_.pool.Post([self = shared_from_this(), paths = std::move(paths)] {
    for (const std::string& path : paths) {
      const Status removed = self->deps_.files.RemoveAll(path);
      static_cast<void>(removed);  // The next start removes leftovers.
    }
  });
}

bool SpoolDisk::LeavesSpace() const {
  return used_.load() <= deps_.spare_bytes();
}

void SpoolDisk::Rest(const Error& reason) {
  if (!is_resting()) {
    deps_.logger.Warn("pack cache rests", {{"error", std::string_view(reason.message())}});
  }
  rests_until_.store(deps_.clock.Monotonic() + kRest);
}

bool SpoolDisk::is_resting() const {
  return deps_.clock.Monotonic() < rests_until_.load();
}

}  // namespace quorate::service
