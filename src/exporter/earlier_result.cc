#include "exporter/earlier_result.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <sstream>
#include <system_error>

#include "base/digest.h"
#include "base/result.h"
#include "env/posix/mapped_file.h"
#include "git/object/lfs_pointer.h"
#include "git/object/object_id.h"
#include "git/pack/pack_index.h"

namespace quorate::exporter {
namespace {

// An incomplete result lists no history, and neither does one without a receipt.
bool HasLfsFilesOf(const std::string& path, const std::set<Sha256Digest>& known) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator file(path + "/lfs/objects", error);
  for (; !error && file != std::filesystem::recursive_directory_iterator(); file.increment(error)) {
    const std::optional<Sha256Digest> id = git::ParseLfsId(file->path().filename().string());
    if (id && !known.contains(*id)) {
      return false;
    }
  }
  return !error || error == std::errc::no_such_file_or_directory;
}

// No transaction of the receipt covers the references refs/export/found/ID.
Result<std::set<git::ObjectId>> ReadFoundTips(const std::string& path, git::ObjectFormat format,
                                              env::FileSystem& files) {
  std::istringstream lines(QUORATE_TRY(files.ReadFile(path + "/packed-refs")));
  std::set<git::ObjectId> tips;
  for (std::string line; std::getline(lines, line);) {
    const std::string hex = line.substr(0, line.find(' '));
    const auto id = git::ObjectId::FromHex(format, hex);
    if (id && line.ends_with("/found/" + hex)) {
      tips.insert(*id);
    }
  }
  return tips;
}

// A whole export has the history of each of its objects.
Result<bool> HasAllTips(const std::string& written, git::ObjectFormat format,
                        std::set<git::ObjectId> tips, env::FileSystem& files) {
  const std::string folder = written + "/objects/pack/";
  for (const std::string& name : QUORATE_TRY(files.List(folder))) {
    if (tips.empty() || !name.ends_with(".idx")) {
      continue;
    }
    const auto file = QUORATE_TRY(env::MappedFile::Open(folder + name));
    if (const std::optional<git::PackIndex> index = git::PackIndex::Parse(format, file->bytes())) {
      std::erase_if(
          tips, [&index](const git::ObjectId& id) { return index->names().Find(id).has_value(); });
    }
  }
  return tips.empty();
}

Result<bool> HasFoundTipsOf(const std::string& path, const std::string& written,
                            git::ObjectFormat format, env::FileSystem& files) {
  const std::set<git::ObjectId> tips = QUORATE_TRY(ReadFoundTips(path, format, files));
  return tips.empty() ? Result<bool>(true) : HasAllTips(written, format, tips, files);
}

}  // namespace

bool Continues(const Image& image, const std::string& written, const Receipt& former,
               const std::string& path, bool is_incomplete, env::FileSystem& files) {
  if (image.history) {
    const std::optional<ExportedHistory> history = ReadHistory(path, files);
    if (history ? !std::ranges::includes(image.history->lfs_files, history->lfs_files)
                : !HasLfsFilesOf(path, image.history->lfs_files)) {
      return false;
    }
  }
  if (former.transaction.empty()) {
    return former.report.references == 0;
  }
  if (!image.HasTransaction(former.transaction)) {
    return false;
  }
  if (!is_incomplete) {
    return true;
  }
  const Result<bool> has_tips = HasFoundTipsOf(path, written, image.format, files);
  return has_tips && *has_tips;
}

}  // namespace quorate::exporter
