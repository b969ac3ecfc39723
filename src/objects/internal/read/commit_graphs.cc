#include "objects/internal/read/commit_graphs.h"

#include <algorithm>
#include <sstream>
#include <type_traits>

#include "git/pack/pack_format.h"

namespace quorate::objects::internal {

struct CommitGraphs::Chain {
  explicit Chain(git::ObjectFormat format) : graph(format) {}

  std::map<std::string, std::shared_ptr<const env::MappedFile>> files;  // By their checksums.
  git::CommitGraph graph;
};

namespace {

constexpr const char* kUnsignedCharMark = "/unsigned-char";

std::shared_ptr<const env::MappedFile> OpenVerified(const std::string& path,
                                                    git::ObjectFormat format) {
  Result<std::unique_ptr<env::MappedFile>> file = env::MappedFile::Open(path);
  if (!file) {
    return nullptr;
  }
  git::TrailerCheck check(format);
  check.Update((*file)->bytes());
  return check.Finish() ? *std::move(file) : nullptr;
}

}  // namespace

std::shared_ptr<const git::CommitGraph> CommitGraphs::Current() {
  const MutexLock lock(mutex_);
  if (std::exchange(changed_, false) ||
      std::ranges::any_of(chain_->files, [](const auto& file) { return file.second->failed(); })) {
    const auto chain = std::make_shared<Chain>(format_);
    const Result<std::string> listed = files_.ReadFile(directory_ + "/commit-graph-chain");
    std::istringstream hashes(listed ? *listed : "");
    for (std::string hash; hashes >> hash;) {
      const bool is_open =
          chain_ != nullptr && chain_->files.contains(hash) && !chain_->files.at(hash)->failed();
      const auto file = is_open ? chain_->files.at(hash)
                                : OpenVerified(directory_ + "/graph-" + hash + ".graph", format_);
      if (file == nullptr || chain->files.contains(hash) ||
          !chain->graph.Add(file->bytes(), [file] { return file->failed(); })) {
        break;
      }
      chain->files.emplace(hash, file);
    }
    chain_ = chain;
  }
  return {chain_, &chain_->graph};
}

Status CommitGraphs::Remove() {
  Status removed = files_.RemoveAll(directory_);
  OnChanged();
  return removed;
}

Status CommitGraphs::RecordCharType() {
  const std::string mark = directory_ + kUnsignedCharMark;
  if (files_.Exists(mark) == std::is_unsigned_v<char>) {
    return Ok();
  }
  QUORATE_TRY(files_.CreateDirectories(directory_));
  QUORATE_TRY(std::is_unsigned_v<char> ? files_.WriteFile(mark, "") : files_.RemoveAll(mark));
  return files_.Sync(directory_);
}

bool CommitGraphs::HasForeignFilters() {
  return files_.Exists(directory_ + kUnsignedCharMark) != std::is_unsigned_v<char> &&
         Current()->filters() > 0;
}

void CommitGraphs::OnChanged() {
  const MutexLock lock(mutex_);
  changed_ = true;
}

}  // namespace quorate::objects::internal
