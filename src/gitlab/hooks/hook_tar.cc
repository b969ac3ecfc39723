#include "gitlab/hooks/hook_tar.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/bytes.h"

namespace quorate::gitlab {
namespace {

using hooks::HookFile;
using hooks::HookFiles;

constexpr std::size_t kTarBlock = 512;
constexpr std::string_view kHooksFolder = "custom_hooks";

// A field of a header.
struct TarField {
  std::size_t offset;
  std::size_t size;

  std::string_view TextIn(std::string_view header) const {
    const std::string_view bytes = header.substr(offset, size);
    return bytes.substr(0, bytes.find('\0'));
  }
  std::optional<std::size_t> NumberIn(std::string_view header) const {
    std::string_view text = TextIn(header);
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    text = text.substr(0, text.find(' '));
    std::size_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, 8);
    return text.empty() || (error == std::errc() && end == text.data() + text.size())
               ? std::optional(number)
               : std::nullopt;
  }
  void Put(std::string& header, std::string_view text) const {
    text.copy(header.data() + offset, size);
  }
  void Put(std::string& header, std::size_t number) const {
    Put(header, fmt::format("{:0{}o}", number, size - 1));
  }
};

constexpr TarField kTarName{0, 100};
constexpr TarField kTarMode{100, 8};
constexpr TarField kTarOwner{108, 8};
constexpr TarField kTarGroup{116, 8};
constexpr TarField kTarSize{124, 12};
constexpr TarField kTarTime{136, 12};
constexpr TarField kTarChecksum{148, 8};
constexpr TarField kTarType{156, 1};
constexpr TarField kTarLink{157, 100};
constexpr TarField kTarMagic{257, 8};
constexpr TarField kTarPrefix{345, 155};

// The field of the checksum counts as blanks.
std::size_t TarChecksum(std::string_view header) {
  std::size_t sum = 0;
  for (std::size_t i = 0; i < header.size(); ++i) {
    const bool is_own = i >= kTarChecksum.offset && i < kTarChecksum.offset + kTarChecksum.size;
    sum += static_cast<unsigned char>(is_own ? ' ' : header[i]);
  }
  return sum;
}

std::size_t InTarBlocks(std::size_t bytes) {
  return (bytes + kTarBlock - 1) / kTarBlock * kTarBlock;
}

Error DamagedTar() {
  return Error(Code::kInvalidArgument,
               "this is not a tar, or it is compressed, damaged or incomplete");
}

Error BadTarEntry(std::string_view name, std::string_view why) {
  return Error(Code::kInvalidArgument, fmt::format("'{}' {}", Printable(name), why));
}

struct TarEntry {
  char type = '0';
  bool is_executable = false;
  std::string name{};
  std::string link{};
  std::string_view content{};
};

// Nothing: the mark of the end.
Result<std::optional<TarEntry>> TakeTarRecord(std::string_view& tar) {
  const std::string_view header = tar.substr(0, kTarBlock);
  if (header.size() < kTarBlock) {
    return DamagedTar();
  }
  if (header.find_first_not_of('\0') == std::string_view::npos) {
    return std::optional<TarEntry>();
  }
  tar.remove_prefix(kTarBlock);
  const std::optional<std::size_t> size = kTarSize.NumberIn(header);
  const std::optional<std::size_t> mode = kTarMode.NumberIn(header);
  if (kTarChecksum.NumberIn(header) != TarChecksum(header) || !mode || !size ||
      InTarBlocks(*size) > tar.size()) {
    return DamagedTar();
  }
  // GNU's format uses the field of the prefix for other things.
  const std::string_view prefix =
      kTarMagic.TextIn(header) == "ustar" ? kTarPrefix.TextIn(header) : "";
  TarEntry entry{
      .type = header[kTarType.offset],
      .is_executable = (*mode & 0100U) != 0,
      .name = fmt::format("{}{}{}", prefix, prefix.empty() ? "" : "/", kTarName.TextIn(header)),
      .link = std::string(kTarLink.TextIn(header)),
      .content = tar.substr(0, *size)};
  tar.remove_prefix(InTarBlocks(*size));
  return std::optional(std::move(entry));
}

// Each record is "LENGTH KEY=VALUE\n".
Status ReadPaxRecords(std::string_view records, TarEntry& next) {
  while (!records.empty()) {
    std::size_t length = 0;
    const char* const end =
        std::from_chars(records.data(), records.data() + records.size(), length).ptr;
    const auto digits = static_cast<std::size_t>(end - records.data());
    if (length > records.size() || length < digits + 2) {
      return DamagedTar();
    }
    const std::string_view record = records.substr(digits + 1, length - digits - 2);
    const std::string_view value = record.substr(record.find('=') + 1);
    if (record.starts_with("path=")) {
      next.name = value;
    } else if (record.starts_with("linkpath=")) {
      next.link = value;
    } else if (record.starts_with("GNU.sparse.")) {
      return Error(Code::kInvalidArgument, "the tar has a sparse file");
    }
    records.remove_prefix(length);
  }
  return Ok();
}

// Applies the records that carry long names to the entry that follows them.
Result<std::optional<TarEntry>> TakeTarEntry(std::string_view& tar) {
  for (TarEntry names;;) {
    std::optional<TarEntry> entry = QUORATE_TRY(TakeTarRecord(tar));
    if (!entry) {
      return entry;
    }
    if (entry->type == 'L' || entry->type == 'K') {
      (entry->type == 'L' ? names.name : names.link) =
          entry->content.substr(0, entry->content.find('\0'));
    } else if (entry->type == 'x') {
      QUORATE_TRY(ReadPaxRecords(entry->content, names));
    } else if (entry->type != 'g') {
      entry->name = names.name.empty() ? entry->name : names.name;
      entry->link = names.link.empty() ? entry->link : names.link;
      return entry;
    }
  }
}

// The path below the folder of the hooks; empty for the folder itself. Nothing: it lies beside the folder.
Result<std::optional<std::string>> PathBelowHooks(std::string_view name) {
  constexpr std::size_t kStepBytesMax = 255;
  constexpr std::size_t kPathBytesMax = 1024;
  std::string path;
  for (std::size_t begin = 0; begin < name.size();) {
    const std::string_view step = name.substr(begin, name.find('/', begin) - begin);
    if (step == ".." || name.starts_with('/')) {
      return BadTarEntry(name, "is absolute, or has '..'");
    }
    if (step.size() > kStepBytesMax || path.size() + step.size() > kPathBytesMax ||
        step.find('\0') != std::string_view::npos) {
      return BadTarEntry(name, "is too long for the name of a file, or has a NUL");
    }
    path += step.empty() || step == "." ? "" : fmt::format("{}/", step);
    begin += step.size() + 1;
  }
  if (!path.starts_with(fmt::format("{}/", kHooksFolder))) {
    return std::optional<std::string>();
  }
  path.pop_back();
  return std::optional(path.substr(std::min(kHooksFolder.size() + 1, path.size())));
}

Result<HookFile> HookFileOf(const TarEntry& entry, const HookFiles& earlier) {
  using enum HookFile::Kind;
  switch (entry.type) {
    case '\0':
    case '0':
      return HookFile{entry.is_executable ? kExecutable : kPlain, std::string(entry.content)};
    case '1': {
      const auto found = earlier.find(QUORATE_TRY(PathBelowHooks(entry.link)).value_or(""));
      if (found == earlier.end() || found->second.kind == kFolder) {
        return BadTarEntry(entry.name, "is a hard link to no file of custom_hooks");
      }
      return found->second;
    }
    case '2':
      return HookFile{kLink, entry.link};
    case '5':
      return HookFile{kFolder};
    default:
      return BadTarEntry(entry.name, "is not a file, folder or link");
  }
}

// A later file replaces an earlier one, as `tar` does it.
Status AddHookFile(HookFiles& files, std::string_view name, const std::string& path,
                   HookFile file) {
  const auto is_folder = [](const HookFile& one) { return one.kind == HookFile::Kind::kFolder; };
  if (path.empty()) {
    return is_folder(file) ? Ok() : BadTarEntry(name, "must be a folder");
  }
  for (std::size_t slash = path.find('/'); slash != std::string::npos;
       slash = path.find('/', slash + 1)) {
    if (!is_folder(files[path.substr(0, slash)])) {
      return BadTarEntry(name, "lies below a link or a file");
    }
  }
  if (const auto old = files.find(path);
      old != files.end() && is_folder(old->second) != is_folder(file)) {
    return BadTarEntry(name, "is both a folder and a file");
  }
  files[path] = std::move(file);
  return Ok();
}

// Such a link might lead to a hook on one node, and to nothing on the next.
Status CheckHookLinks(const HookFiles& files) {
  constexpr std::size_t kTargetBytesMax = 1024;
  for (const auto& [path, file] : files) {
    if (file.kind == HookFile::Kind::kLink &&
        (file.content.size() > kTargetBytesMax || !hooks::ResolveHookPath(files, path))) {
      return BadTarEntry(fmt::format("{}/{}", kHooksFolder, path),
                         "is a link to no file or folder of custom_hooks; replace it with a script "
                         "that runs its target");
    }
  }
  return Ok();
}

void AppendTarRecord(std::string& tar, const TarEntry& entry) {
  std::string header(kTarBlock, '\0');
  kTarName.Put(header, entry.name);
  kTarMode.Put(header, entry.is_executable ? 0700U : 0600U);
  for (const TarField& field : {kTarOwner, kTarGroup, kTarTime}) {
    field.Put(header, std::size_t{0});
  }
  kTarSize.Put(header, entry.content.size());
  header[kTarType.offset] = entry.type;
  kTarLink.Put(header, entry.link);
  kTarMagic.Put(header, "ustar  ");
  kTarChecksum.Put(header, TarChecksum(header));
  tar.append(header).append(entry.content).resize(InTarBlocks(tar.size()));
}

void AppendTarEntry(std::string& tar, const TarEntry& entry) {
  const auto append_if_long = [&tar](char type, const std::string& name) {
    if (name.size() > kTarName.size) {
      AppendTarRecord(
          tar, {.type = type, .name = "././@LongLink", .content = {name.c_str(), name.size() + 1}});
    }
  };
  append_if_long('K', entry.link);
  append_if_long('L', entry.name);
  AppendTarRecord(tar, entry);
}

}  // namespace

Result<HookFiles> ParseHookTar(std::string_view tar, std::size_t bytes_max) {
  HookFiles files;
  if (tar.empty()) {
    return files;
  }
  bool has_others = false;
  std::size_t bytes = 0;
  while (const std::optional<TarEntry> entry = QUORATE_TRY(TakeTarEntry(tar))) {
    const std::optional<std::string> path = QUORATE_TRY(PathBelowHooks(entry->name));
    if (!path) {
      has_others = has_others || entry->type != '5';
      continue;
    }
    HookFile file = QUORATE_TRY(HookFileOf(*entry, files));
    bytes += file.content.size();
    QUORATE_TRY(AddHookFile(files, entry->name, *path, std::move(file)));
    if (bytes > bytes_max || files.size() > kHookFilesMax) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("the tar has more than {} entries or {} bytes", kHookFilesMax, bytes_max));
    }
  }
  QUORATE_TRY(CheckHookLinks(files));
  if (has_others && files.empty()) {
    return Error(Code::kInvalidArgument,
                 "the files of the tar must be in a folder named custom_hooks");
  }
  return files;
}

std::string RenderHookTar(const HookFiles& files) {
  using enum HookFile::Kind;
  std::string tar;
  AppendTarEntry(tar,
                 {.type = '5', .is_executable = true, .name = fmt::format("{}/", kHooksFolder)});
  for (const auto& [path, file] : files) {
    TarEntry entry{.is_executable = file.kind != kPlain,
                   .name = fmt::format("{}/{}", kHooksFolder, path)};
    if (file.kind == kFolder) {
      entry.type = '5';
      entry.name += '/';
    } else if (file.kind == kLink) {
      entry.type = '2';
      entry.link = file.content;
    } else {
      entry.content = file.content;
    }
    AppendTarEntry(tar, entry);
  }
  tar.append(2 * kTarBlock, '\0');
  return tar;
}

}  // namespace quorate::gitlab
