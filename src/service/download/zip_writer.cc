#include "service/download/zip_writer.h"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/utf8.h"
#include "git/pack/zlib.h"
#include "service/download/compressor.h"

namespace quorate::service {
namespace {

// In a field of that width, each of these means that Zip64 has the value.
constexpr std::uint64_t kZipMax16 = 0xffff;
constexpr std::uint64_t kZipMax32 = 0xffff'ffff;
constexpr std::uint64_t kZip64Version = 45;
constexpr std::uint64_t kZipMadeOnUnix = 0x300 + kZip64Version;

// Little-endian fields. A number that does not fit becomes the largest one.
class ZipRecord {
 public:
  ZipRecord& U16(std::uint64_t number) { return Put(std::min(number, kZipMax16), 16); }
  ZipRecord& U32(std::uint64_t number) { return Put(std::min(number, kZipMax32), 32); }
  ZipRecord& U64(std::uint64_t number) { return Put(number, 64); }
  ZipRecord& Text(std::string_view text) {
    bytes_ += text;
    return *this;
  }
  const std::string& bytes() const { return bytes_; }

 private:
  ZipRecord& Put(std::uint64_t number, int bits) {
    for (int shift = 0; shift < bits; shift += 8) {
      bytes_ += static_cast<char>(number >> shift);
    }
    return *this;
  }

  std::string bytes_;
};

struct ZipEntry {
  std::string path{};
  std::uint64_t attributes = 0;
  std::uint64_t time_unix = 0;
  std::uint64_t offset = 0;
  bool is_deflated = false;  // Then the checksum and the sizes follow the content.
  bool is_large = false;     // Its sizes have 64 bits.
  std::uint64_t crc = 0;
  std::uint64_t size = 0;
  std::uint64_t stored_size = 0;
};

// In UTC. The format has the years from 1980 on.
std::uint64_t ZipDosTime(std::uint64_t time_unix) {
  constexpr std::uint64_t kYear1980 = 315'532'800;
  const auto seconds = static_cast<std::time_t>(std::clamp(time_unix, kYear1980, kZipMax32));
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  const int date = (parts.tm_year - 80) << 9 | (parts.tm_mon + 1) << 5 | parts.tm_mday;
  const int time = parts.tm_hour << 11 | parts.tm_min << 5 | parts.tm_sec / 2;
  return static_cast<std::uint64_t>(date) << 16 | static_cast<std::uint64_t>(time);
}

std::uint64_t ZipFlags(const ZipEntry& entry) {
  constexpr std::uint64_t kHasDescriptor = 0x8;
  constexpr std::uint64_t kUtf8 = 0x800;
  bool is_utf8 = true;
  for (std::string_view rest = entry.path; is_utf8 && !rest.empty();) {
    is_utf8 = TakeCodePoint(rest).has_value();
  }
  return (entry.is_deflated ? kHasDescriptor : 0) | (is_utf8 ? kUtf8 : 0);
}

std::uint64_t ZipAttributes(const ArchiveMember& member) {
  constexpr std::uint64_t kDosFolder = 0x10;
  if (member.type == ArchiveMember::Type::kFolder) {
    return 040755U << 16 | kDosFolder;
  }
  return (member.type == ArchiveMember::Type::kLink ? 0120777U
          : member.is_executable                    ? 0100755U
                                                    : 0100644U)
         << 16;
}

std::string ZipExtraFields(const ZipEntry& entry, bool with_offset) {
  ZipRecord wide;
  if (entry.is_large) {
    wide.U64(entry.size).U64(entry.stored_size);
  }
  if (with_offset && entry.offset >= kZipMax32) {
    wide.U64(entry.offset);
  }
  ZipRecord extra;
  extra.Text("UT").U16(5).Text("\1").U32(entry.time_unix);
  if (!wide.bytes().empty()) {
    extra.U16(1).U16(wide.bytes().size()).Text(wide.bytes());
  }
  return extra.bytes();
}

// The fields that both headers of an entry have.
std::string ZipCommonFields(const ZipEntry& entry, std::string_view extra) {
  constexpr std::uint64_t kDeflateVersion = 20;
  ZipRecord record;
  record.U16(entry.is_large || entry.offset >= kZipMax32 ? kZip64Version : kDeflateVersion);
  record.U16(ZipFlags(entry)).U16(entry.is_deflated ? Z_DEFLATED : 0);
  record.U32(ZipDosTime(entry.time_unix)).U32(entry.crc);
  record.U32(entry.is_large ? kZipMax32 : entry.stored_size);
  record.U32(entry.is_large ? kZipMax32 : entry.size);
  return record.U16(entry.path.size()).U16(extra.size()).bytes();
}

std::string ZipLocalHeader(const ZipEntry& entry) {
  const std::string extra = ZipExtraFields(entry, /*with_offset=*/false);
  return fmt::format("PK\3\4{}{}{}", ZipCommonFields(entry, extra), entry.path, extra);
}

std::string ZipDescriptor(const ZipEntry& entry) {
  ZipRecord record;
  record.Text("PK\7\10").U32(entry.crc);
  return entry.is_large ? record.U64(entry.stored_size).U64(entry.size).bytes()
                        : record.U32(entry.stored_size).U32(entry.size).bytes();
}

std::string ZipCentralHeader(const ZipEntry& entry) {
  const std::string extra = ZipExtraFields(entry, /*with_offset=*/true);
  ZipRecord record;
  record.Text("PK\1\2").U16(kZipMadeOnUnix).Text(ZipCommonFields(entry, extra));
  record.U16(0).U16(0).U16(0);  // No comment, the first disk, binary.
  return record.U32(entry.attributes).U32(entry.offset).Text(entry.path).Text(extra).bytes();
}

// `begin` and `end` are those of the central directory. The zeros are numbers of disks.
std::string ZipTrailer(std::uint64_t count, std::uint64_t begin, std::uint64_t end,
                       std::string_view comment) {
  constexpr std::uint64_t kZip64RestBytes = 44;
  ZipRecord record;
  if (count >= kZipMax16 || end >= kZipMax32) {
    record.Text("PK\6\6").U64(kZip64RestBytes).U16(kZipMadeOnUnix).U16(kZip64Version);
    record.U32(0).U32(0).U64(count).U64(count).U64(end - begin).U64(begin);
    record.Text("PK\6\7").U32(0).U64(end).U32(1);
  }
  record.Text("PK\5\6").U16(0).U16(0).U16(count).U16(count).U32(end - begin).U32(begin);
  return record.U16(comment.size()).Text(comment).bytes();
}

class ZipWriter final : public MemberSink {
 public:
  ZipWriter(std::string comment, query::Sink sink)
      : comment_(std::move(comment)),
        output_(Compressor::Create(Compressor::Method::kNone, std::move(sink))) {}

  Status Add(const ArchiveMember& member) override {
    if (member.path.size() > kZipMax16) {
      return Error(Code::kInvalidArgument, "a path is too long for a zip");
    }
    QUORATE_TRY(EndContent());
    entries_.push_back({.path = member.path,
                        .attributes = ZipAttributes(member),
                        .time_unix = member.time_unix,
                        .offset = written_,
                        .is_deflated = member.size > 0,
                        .is_large = member.size > kZipMax32 / 2,  // Deflating can add bytes.
                        .crc = git::Crc32(member.link),
                        .size = member.link.size(),
                        .stored_size = member.link.size()});
    if (entries_.back().is_deflated) {
      content_ = Compressor::Create(Compressor::Method::kDeflate, [this](std::string_view bytes) {
        entries_.back().stored_size += bytes.size();
        return Write(bytes);
      });
    }
    return Write(ZipLocalHeader(entries_.back()) + member.link);
  }

  Status Append(std::string_view content) override {
    if (content.empty()) {
      return Ok();
    }
    ZipEntry& entry = entries_.back();
    entry.crc = crc32_z(entry.crc, reinterpret_cast<const Bytef*>(content.data()), content.size());
    entry.size += content.size();
    return content_->Write(content);
  }

  Status Finish() override {
    QUORATE_TRY(EndContent());
    const std::uint64_t begin = written_;
    for (const ZipEntry& entry : entries_) {
      QUORATE_TRY(Write(ZipCentralHeader(entry)));
    }
    QUORATE_TRY(Write(ZipTrailer(entries_.size(), begin, written_, comment_)));
    return output_->Finish();
  }

 private:
  Status EndContent() {
    if (content_ == nullptr) {
      return Ok();
    }
    QUORATE_TRY(content_->Finish());
    content_.reset();
    return Write(ZipDescriptor(entries_.back()));
  }

  Status Write(std::string_view bytes) {
    written_ += bytes.size();
    return output_->Write(bytes);
  }

  const std::string comment_;
  const std::unique_ptr<Compressor> output_;  // Joins small pieces.
  std::unique_ptr<Compressor> content_;       // Of the last entry, if it is deflated.
  std::deque<ZipEntry> entries_;
  std::uint64_t written_ = 0;
};

}  // namespace

std::unique_ptr<MemberSink> NewZipWriter(std::string comment, query::Sink sink) {
  return std::make_unique<ZipWriter>(std::move(comment), std::move(sink));
}

}  // namespace quorate::service
