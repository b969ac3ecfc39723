#include "objects/inventory.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "env/device_error.h"
#include "objects/object_store.h"

namespace quorate::objects {
namespace {

Status CompareSize(env::FileSystem& files, const std::string& path, std::uint64_t expected) {
  const Result<std::uint64_t> size = files.FileSize(path);
  if (env::IsShortage(size)) {
    return size.error();
  }
  if (!size) {
    const bool is_missing = size.error().code() == Code::kNotFound;
    return Error(Code::kCorruption, is_missing ? path + " is missing" : size.error().message());
  }
  if (*size != expected) {
    return Error(Code::kCorruption,
                 fmt::format("{} has {} bytes instead of {}", path, *size, expected));
  }
  return Ok();
}

}  // namespace

Result<std::uint32_t> ChecksumOfInfoFile(env::FileSystem& files, const std::string& path) {
  Result<std::string> content = files.ReadFile(path);
  if (!content && content.error().code() == Code::kNotFound) {
    return Crc32c("");
  }
  return Crc32c(QUORATE_TRY(std::move(content)));
}

void Inventory::ForgetAfter(Lsn durable) {
  std::erase_if(packs, [durable](const auto& pack) { return pack.second.entry > durable; });
}

Status Inventory::Compare(env::FileSystem& files, const std::string& objects) const {
  for (const auto& [name, pack] : packs) {
    const std::string stem = objects + "/pack/" + name;
    QUORATE_TRY(CompareSize(files, stem + ".pack", pack.pack_bytes));
    QUORATE_TRY(CompareSize(files, stem + ".idx", pack.index_bytes));
  }
  for (const std::string_view name : kInfoFiles) {
    QUORATE_TRY(CompareInfoFile(files, objects, std::string(name)));
  }
  return Ok();
}

Status Inventory::CompareInfoFile(env::FileSystem& files, const std::string& objects,
                                  const std::string& name) const {
  const std::string path = objects + "/" + name;
  const Result<std::uint32_t> found = ChecksumOfInfoFile(files, path);
  if (env::IsShortage(found)) {
    return found.error();
  }
  if (!found) {
    return Error(Code::kCorruption, found.error().message());
  }
  const auto expected = info_files.find(name);
  if (expected == info_files.end() ? *found != Crc32c("") : !expected->second.contains(*found)) {
    return Error(Code::kCorruption, path + " is missing or does not match its checksum");
  }
  return Ok();
}

}  // namespace quorate::objects
