#include "env/posix/mapped_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <functional>
#include <map>
#include <mutex>

#include "env/posix/file_descriptor.h"
#include "env/posix/system_error.h"

namespace quorate::env {
namespace {

// Smaller files are copied, because a process has only 65,530 mappings by default (vm.max_map_count).
constexpr std::uint64_t kMappedBytesMin = 16 << 10;

// All mappings, for the handler of SIGBUS. The handler may lock the mutex: the signal interrupts only the
// thread that reads a mapping, and no thread reads one while it holds the mutex.
class Mappings {
 public:
  static Mappings& Get() {
    static auto* const mappings = new Mappings();  // Never destroyed, as the handler stays.
    return *mappings;
  }

  void Add(std::string_view bytes, std::atomic<bool>& failed) {
    const std::lock_guard lock(mutex_);
    by_end_.emplace(bytes.data() + bytes.size(), Mapping{bytes.data(), &failed});
  }
  void Remove(std::string_view bytes) {
    const std::lock_guard lock(mutex_);
    by_end_.erase(bytes.data() + bytes.size());
  }

 private:
  struct Mapping {
    const char* begin;
    std::atomic<bool>* failed;
  };

  Mappings() {
    struct sigaction action {};
    action.sa_sigaction = &OnSignal;
    action.sa_flags = SA_SIGINFO;
    ::sigaction(SIGBUS, &action, &former_);
  }

  static void OnSignal(int number, siginfo_t* info, void* /*context*/) {
    const int saved = errno;
    // A positive code means that the kernel sent the signal, for the access to this address.
    if (info->si_code <= 0 || !Get().ReplacePage(static_cast<char*>(info->si_addr))) {
      ::sigaction(SIGBUS, &Get().former_, nullptr);
      static_cast<void>(::raise(number));
    }
    errno = saved;
  }

  bool ReplacePage(char* address) {
    const std::lock_guard lock(mutex_);
    const auto found = by_end_.upper_bound(address);
    if (found == by_end_.end() || std::less<>()(address, found->second.begin)) {
      return false;
    }
    found->second.failed->store(true);
    char* const page = address - (address - found->second.begin) % page_size_;
    return ::mmap(page, static_cast<std::size_t>(page_size_), PROT_READ,
                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == page;
  }

  const std::ptrdiff_t page_size_ = ::sysconf(_SC_PAGESIZE);
  struct sigaction former_ {};
  std::mutex mutex_;
  std::map<const char*, Mapping> by_end_;
};

template <class Identity>
Identity IdentityOf(const struct stat& found) {
  return {.inode = found.st_ino,
          .size = static_cast<std::uint64_t>(found.st_size),
          .changed_nanos = found.st_mtim.tv_sec * 1'000'000'000 + found.st_mtim.tv_nsec};
}

}  // namespace

Result<std::unique_ptr<MappedFile>> MappedFile::Open(const std::string& path) {
  const FileDescriptor opened(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat found {};
  if (!opened.is_open() || ::fstat(opened.fd(), &found) != 0) {
    return SystemError(errno, "open " + path);
  }
  std::unique_ptr<MappedFile> file(new MappedFile(path, IdentityOf<Identity>(found)));
  QUORATE_TRY(file->identity_.size < kMappedBytesMin ? file->Read(opened.fd())
                                                     : file->Map(opened.fd()));
  return file;
}

Status MappedFile::Read(int fd) {
  copy_.resize(identity_.size);
  std::size_t size = 0;
  while (size < copy_.size()) {
    const ssize_t count = ::read(fd, &copy_[size], copy_.size() - size);
    if (count == 0 || (count < 0 && errno == EIO)) {
      failed_ = true;  // As with a mapping.
      break;
    }
    if (count < 0 && errno != EINTR) {
      return SystemError(errno, "read " + path_);
    }
    size += count < 0 ? 0 : static_cast<std::size_t>(count);
  }
  bytes_ = copy_;
  return Ok();
}

Status MappedFile::Map(int fd) {
  void* const mapping = ::mmap(nullptr, identity_.size, PROT_READ, MAP_SHARED, fd, 0);
  if (mapping == MAP_FAILED) {
    return SystemError(errno, "map " + path_);
  }
  mapping_ = mapping;
  bytes_ = {static_cast<const char*>(mapping), identity_.size};
  Mappings::Get().Add(bytes_, failed_);
  return Ok();
}

MappedFile::~MappedFile() {
  if (mapping_ != nullptr) {
    Mappings::Get().Remove(bytes_);
    ::munmap(mapping_, bytes_.size());
  }
}

bool MappedFile::IsCurrent() const {
  struct stat found {};
  return !failed() && ::stat(path_.c_str(), &found) == 0 &&
         IdentityOf<Identity>(found) == identity_;
}

}  // namespace quorate::env
