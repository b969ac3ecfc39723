#include "service/import/tar.h"

#include <archive.h>
#include <archive_entry.h>

#include <cerrno>
#include <cstddef>
#include <memory>
#include <utility>

namespace quorate::service {
namespace {

Error DamagedTar() {
  return Error(Code::kInvalidArgument,
               "this is not a tar, or it is compressed, damaged or incomplete");
}

std::string TarText(const char* text) {
  return text == nullptr ? "" : text;
}

TarEntry TarEntryOf(archive_entry* header) {
  using enum TarEntry::Type;
  const char* const original = archive_entry_hardlink(header);
  const auto type = archive_entry_filetype(header);
  return {.type = original != nullptr ? kHardLink
                  : S_ISREG(type)     ? kFile
                  : S_ISDIR(type)     ? kFolder
                  : S_ISLNK(type)     ? kLink
                                      : kOther,
          .name = TarText(archive_entry_pathname(header)),
          .permissions = archive_entry_perm(header),
          .size = static_cast<std::uint64_t>(archive_entry_size(header)),
          .link = TarText(original != nullptr ? original : archive_entry_symlink(header))};
}

}  // namespace

Status ReadTar(std::string_view tar,
               const std::function<Status(const TarEntry&, std::string_view content)>& visit) {
  const std::unique_ptr<::archive, int (*)(::archive*)> owner(archive_read_new(),
                                                              archive_read_free);
  ::archive* const reader = owner.get();
  archive_read_support_format_tar(reader);
  if (archive_read_open_memory(reader, tar.data(), tar.size()) != ARCHIVE_OK) {
    return DamagedTar();
  }
  for (std::uint64_t bytes_left = tar.size();;) {
    archive_entry* header = nullptr;
    const int status = archive_read_next_header(reader, &header);
    if (status == ARCHIVE_EOF) {
      // libarchive also accepts a tar that is cut off between two entries.
      return std::cmp_less(archive_read_header_position(reader), tar.size()) ? Ok() : DamagedTar();
    }
    // It warns of a name in a pax header that is not ASCII, and keeps its bytes.
    if (status != ARCHIVE_OK && (status != ARCHIVE_WARN || archive_errno(reader) != EILSEQ)) {
      return DamagedTar();
    }
    if (archive_entry_sparse_count(header) > 0) {
      return Error(Code::kInvalidArgument, "the tar has a sparse file");
    }
    const TarEntry entry = TarEntryOf(header);
    std::string content(entry.size <= bytes_left ? entry.size : 0, '\0');
    bytes_left -= content.size();
    if (std::cmp_not_equal(archive_read_data(reader, content.data(), content.size()), entry.size)) {
      return DamagedTar();
    }
    QUORATE_TRY(visit(entry, content));
  }
}

// A failure of these calls makes the next one fail.
TarWriter::TarWriter(std::function<Status(std::string_view)> sink)
    : sink_(std::move(sink)), writer_(archive_write_new()) {
  const auto collect = [](::archive*, void* context, const void* bytes,
                          std::size_t size) -> la_ssize_t {
    auto& self = *static_cast<TarWriter*>(context);
    if (self.abandoned_) {
      return -1;
    }
    self.pending_.append(static_cast<const char*>(bytes), size);
    return static_cast<la_ssize_t>(size);
  };
  archive_write_set_format_gnutar(writer_);
  archive_write_set_bytes_per_block(writer_, 0);
  archive_write_open(writer_, this, nullptr, collect, nullptr);
}

TarWriter::~TarWriter() {
  abandoned_ = true;  // Otherwise libarchive fills an unfinished file of any size with zeros.
  archive_write_free(writer_);
}

Status TarWriter::Add(const TarEntry& entry) {
  using enum TarEntry::Type;
  const std::unique_ptr<archive_entry, void (*)(archive_entry*)> header(archive_entry_new(),
                                                                        archive_entry_free);
  const mode_t type = entry.type == kFolder ? S_IFDIR : entry.type == kLink ? S_IFLNK : S_IFREG;
  archive_entry_set_mode(header.get(), type | entry.permissions);
  archive_entry_set_pathname(header.get(), entry.name.c_str());
  archive_entry_set_size(header.get(), static_cast<la_int64_t>(entry.size));
  archive_entry_set_symlink(header.get(), entry.type == kLink ? entry.link.c_str() : nullptr);
  return Flush(archive_write_header(writer_, header.get()) == ARCHIVE_OK);
}

Status TarWriter::Append(std::string_view content) {
  return Flush(
      std::cmp_equal(archive_write_data(writer_, content.data(), content.size()), content.size()));
}

Status TarWriter::Finish() {
  return Flush(archive_write_close(writer_) == ARCHIVE_OK);
}

Status TarWriter::Flush(bool succeeded) {
  if (!succeeded) {
    return Error(Code::kInternal, "cannot write a tar: " + TarText(archive_error_string(writer_)));
  }
  return sink_(std::exchange(pending_, {}));
}

}  // namespace quorate::service
