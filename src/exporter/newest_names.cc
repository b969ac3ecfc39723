#include "exporter/newest_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <string_view>

#include "archive/format/words.h"
#include "env/posix/private_path.h"

namespace quorate::exporter {

NewestNames::NewestNames(const std::string& root, const std::string& source, env::FileSystem& files)
    : files_(files),
      folder_(root + "/" + archive::DigestOfFile(source)),
      version_{.source = source} {
  const Result<std::string> bytes = files_.ReadFile(folder_ + "/position");
  if (Result<std::string_view> text = bytes ? archive::Unseal(*bytes) : bytes.error()) {
    for (std::uint64_t& number : version_.position) {
      number = ParseNumber<std::uint64_t>(TakeLine(*text)).value_or(0);
    }
  }
}

Status NewestNames::Update(const CatalogVersion& version, const List& list,
                           const std::string& scratch) {
  if (version.position <= version_.position) {
    return Ok();
  }
  const std::string fresh = scratch + "/new";
  Status written = files_.CreateDirectories(fresh);
  env::MakePrivate(fresh);
  QUORATE_TRY(list([&](PartitionId partition, const Entry& entry) {
    if (written) {
      written = files_.WriteFile(
          fmt::format("{}/{}", fresh, partition.value),
          archive::Seal(fmt::format("{}\n{}\n", entry.lineage, archive::Word(entry.name))));
    }
  }));
  QUORATE_TRY(written);
  QUORATE_TRY(files_.WriteFile(
      fresh + "/position", archive::Seal(fmt::format("{}\n", fmt::join(version.position, "\n")))));
  // A file that a power cut loses would look like a deleted repository.
  QUORATE_TRY(files_.SyncFileSystem(fresh));
  QUORATE_TRY(files_.CreateDirectories(folder_));
  QUORATE_TRY(files_.Rename(folder_, scratch + "/old"));
  QUORATE_TRY(files_.Rename(fresh, folder_));
  version_ = version;
  return Ok();
}

Result<std::optional<NewestNames::Entry>> NewestNames::Find(const std::string& name,
                                                            const Edition& edition) const {
  const std::optional<Entry> own = Entry{.name = name, .lineage = edition.lineage};
  if (edition.catalog.position >= version_.position && !edition.is_nameless) {
    return own;
  }
  const std::string path = fmt::format("{}/{}", folder_, edition.partition.value);
  const Result<std::string> bytes = files_.ReadFile(path);
  if (!bytes && bytes.error().code() == Code::kNotFound) {
    return edition.is_nameless ? own : std::nullopt;  // It may be newer than every catalog.
  }
  Result<std::string_view> text = bytes ? archive::Unseal(*bytes) : bytes.error();
  if (!text) {
    return Error(text.error()).Wrap(path);
  }
  Entry entry{.lineage = std::string(TakeLine(*text))};
  entry.name = archive::TextOfWord(TakeLine(*text)).value_or("");
  return edition.is_nameless || entry.lineage == edition.lineage ? std::optional(entry)
                                                                 : std::nullopt;
}

}  // namespace quorate::exporter
