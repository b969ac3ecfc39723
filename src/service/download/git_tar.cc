#include "service/download/git_tar.h"

#include <fmt/format.h>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::service {
namespace {

struct UstarField {
  std::size_t offset;
  std::size_t size;

  std::string_view Text(std::string_view header) const {
    const std::string_view field = header.substr(offset, size);
    return field.substr(0, field.find('\0'));
  }
};
constexpr UstarField kUstarName{0, 100};
constexpr UstarField kUstarMode{100, 8};
constexpr UstarField kUstarSize{124, 12};
constexpr UstarField kUstarTime{136, 12};
constexpr UstarField kUstarChecksum{148, 8};
constexpr UstarField kUstarType{156, 1};
constexpr UstarField kUstarLink{157, 100};
constexpr UstarField kUstarPrefix{345, 155};

std::uint64_t TarNumber(std::string_view digits, int base = 8) {
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, base);
  return number;
}

std::uint64_t TarPadding(std::uint64_t size, std::uint64_t unit = kUstarBytes) {
  return (unit - size % unit) % unit;
}

Error UnexpectedGitTar() {
  return {Code::kInternal, "git archive has written an incomplete or malformed tar"};
}

ArchiveMember MemberOfUstar(std::string_view header) {
  using Type = ArchiveMember::Type;
  const std::string_view type = kUstarType.Text(header);
  const std::string_view prefix = kUstarPrefix.Text(header);
  return {.type = type == "5"   ? Type::kFolder
                  : type == "2" ? Type::kLink
                                : Type::kFile,
          .path = fmt::format("{}{}{}", prefix, prefix.empty() ? "" : "/", kUstarName.Text(header)),
          .link = std::string(kUstarLink.Text(header)),
          .is_executable = (TarNumber(kUstarMode.Text(header)) & 0100) != 0,
          .size = TarNumber(kUstarSize.Text(header)),
          .time_unix = TarNumber(kUstarTime.Text(header))};
}

// Each record is "LENGTH KEY=VALUE\n".
Status ApplyPaxRecords(std::string_view records, ArchiveMember& member) {
  while (!records.empty()) {
    const std::uint64_t length = TarNumber(records, 10);
    if (length == 0 || length > records.size()) {
      return UnexpectedGitTar();
    }
    std::string_view value = records.substr(0, length - 1);
    records.remove_prefix(length);
    TakeLine(value, ' ');
    const std::string_view key = TakeLine(value, '=');
    if (key == "path") {
      member.path = value;
    } else if (key == "linkpath") {
      member.link = value;
    } else if (key == "size") {
      member.size = TarNumber(value, 10);
    }
  }
  return Ok();
}

// From 8 GiB on, the size has GNU's binary form.
std::string UstarSizeText(std::uint64_t size) {
  if (size < std::uint64_t{8} << 30) {
    return fmt::format("{:011o}", size) + '\0';
  }
  std::string text("\x80\0\0\0", 4);
  for (int shift = 56; shift >= 0; shift -= 8) {
    text += static_cast<char>(size >> shift);
  }
  return text;
}

std::string ResizedUstar(std::string_view original, std::uint64_t size) {
  std::string header(original);
  header.replace(kUstarSize.offset, kUstarSize.size, UstarSizeText(size));
  header.replace(kUstarChecksum.offset, kUstarChecksum.size, kUstarChecksum.size, ' ');
  unsigned sum = 0;
  for (const char byte : header) {
    sum += static_cast<unsigned char>(byte);
  }
  header.replace(kUstarChecksum.offset, kUstarChecksum.size, fmt::format("{:07o}", sum) + '\0');
  return header;
}

class GitTarJoiner final : public MemberSink {
 public:
  explicit GitTarJoiner(std::unique_ptr<Compressor> output) : output_(std::move(output)) {}

  Status Add(const ArchiveMember& member) override {
    const std::string_view headers = member.tar_headers;
    const std::size_t own = headers.size() - kUstarBytes;
    QUORATE_TRY(AppendZeros(TarPadding(written_)));
    QUORATE_TRY(Append(headers.substr(0, own)));
    return Append(ResizedUstar(headers.substr(own), member.size));
  }

  Status Append(std::string_view content) override {
    written_ += content.size();
    return output_->Write(content);
  }

  Status Finish() override {
    QUORATE_TRY(AppendZeros(TarPadding(written_) + 2 * kUstarBytes));
    QUORATE_TRY(AppendZeros(TarPadding(written_, 20 * kUstarBytes)));
    return output_->Finish();
  }

 private:
  Status AppendZeros(std::size_t count) { return Append(std::string(count, '\0')); }

  const std::unique_ptr<Compressor> output_;
  std::uint64_t written_ = 0;
};

std::string_view TakeTarBytes(std::string_view& bytes, std::uint64_t& left) {
  const std::string_view part = bytes.substr(0, left);
  bytes.remove_prefix(part.size());
  left -= part.size();
  return part;
}

}  // namespace

Status GitTarSplitter::Write(std::string_view bytes) {
  while (!bytes.empty() && !ended_) {
    if (content_left_ > 0) {
      QUORATE_TRY(sink_.Append(TakeTarBytes(bytes, content_left_)));
    } else if (padding_left_ > 0) {
      TakeTarBytes(bytes, padding_left_);
    } else {
      headers_ += TakeTarBytes(bytes, headers_left_);
      QUORATE_TRY(headers_left_ == 0 ? TakeHeader() : Ok());
    }
  }
  return Ok();
}

Status GitTarSplitter::TakeHeader() {
  constexpr std::uint64_t kHeadersBytesMax = 1 << 20;
  const std::string_view headers = headers_;
  const std::string_view header = headers.substr(headers.size() - kUstarBytes);
  const std::string_view type = kUstarType.Text(header);
  ArchiveMember member = MemberOfUstar(header);
  headers_left_ = kUstarBytes;
  if (type.empty()) {
    ended_ = true;
    return Ok();
  }
  if (type == "x" || type == "g") {  // Records for the next member, or for all.
    records_begin_ = headers.size();
    records_size_ = member.size;
    headers_left_ += member.size + TarPadding(member.size);
    return headers.size() + member.size > kHeadersBytesMax
               ? Error(Code::kInvalidArgument, "a path or link is too long for an archive")
               : Ok();
  }
  QUORATE_TRY(ApplyPaxRecords(headers.substr(records_begin_, records_size_), member));
  records_begin_ = records_size_ = 0;
  member.tar_headers = std::exchange(headers_, {});
  content_left_ = member.size;
  padding_left_ = TarPadding(member.size);
  return sink_.Add(member);
}

Status GitTarSplitter::Finish() {
  return ended_ ? sink_.Finish() : UnexpectedGitTar();
}

std::unique_ptr<MemberSink> NewGitTarJoiner(std::unique_ptr<Compressor> output) {
  return std::make_unique<GitTarJoiner>(std::move(output));
}

}  // namespace quorate::service
