#include "objects/internal/receive/scratch_files.h"

#include <filesystem>
#include <memory>
#include <system_error>

#include "env/posix/mapped_file.h"
#include "objects/internal/receive/buffered_sink.h"

namespace quorate::objects::internal {

Result<git::HeldBytes> ScratchFiles::Spill(std::uint64_t size,
                                           const git::ContentMemory::Write& write) {
  // A few bytes of a pack can ask for gigabytes, and the log may need the same disk.
  std::error_code unknown;
  const std::uint64_t available = std::filesystem::space(directory_, unknown).available;
  if (available < size || available - size < reserve_bytes_) {
    return DiskIsFull();
  }
  const std::string path = directory_ + "/scratch-" + std::to_string(spills_++);
  const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(ForClient(files_.NewFile(path)));
  BufferedSink sink([&file](std::string_view bytes) { return file->Append(bytes); });
  QUORATE_TRY(write([&sink](std::string_view bytes) { return sink.Add(bytes); }));
  QUORATE_TRY(sink.Flush());
  QUORATE_TRY(ForClient(file->Close()));
  const std::shared_ptr<const env::MappedFile> mapped(
      QUORATE_TRY(env::MappedFile::Open(path)).release(), [this](const env::MappedFile* released) {
        if (std::unique_ptr<const env::MappedFile>(released)->failed()) {
          has_failed_ = true;
        }
      });
  QUORATE_TRY(files_.RemoveAll(path));
  return git::HeldBytes{.bytes = mapped->bytes(), .owner = mapped};
}

}  // namespace quorate::objects::internal
