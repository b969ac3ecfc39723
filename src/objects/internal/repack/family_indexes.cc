#include "objects/internal/repack/family_indexes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/bytes.h"
#include "env/posix/hard_link.h"
#include "env/wait.h"
#include "objects/internal/repack/repack_plan.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_names.h"

namespace quorate::objects::internal {
namespace {

constexpr const char* kMultiPackName = "multi-pack-index";
constexpr const char* kChainName = "commit-graph-chain";

// Links the files of one folder of a relative into the scratch folder.
struct IndexLinker {
  Status Begin() const {
    QUORATE_TRY(context.files.RemoveAll(scratch));
    return context.files.CreateDirectories(scratch);
  }
  Status Link(const std::string& name) const {
    const std::string link = scratch + "/" + name;
    QUORATE_TRY(env::MakeHardLink(from + "/" + name, link));
    QUORATE_TRY(
        VerifyChecksum(context.files, context.format, link, env::OnStop(request.cancelled)));
    return context.files.Sync(link);
  }
  // The last name leads to the others, so those are durable before it.
  Status Publish(const std::vector<std::string>& names, const std::string& to) const {
    for (const std::string& name : names) {
      QUORATE_TRY(name == names.back() ? context.files.Sync(to) : Ok());
      QUORATE_TRY(context.files.Rename(scratch + "/" + name, to + "/" + name));
    }
    return context.files.Sync(to);
  }

  StoreContext& context;
  const RepackRequest& request;
  const std::string& scratch;
  std::string from;
};

// The index in `folder` has offsets, so its packs must be the very same files.
bool CoversOwnPacks(const IndexLinker& linker, const std::string& folder,
                    const std::vector<PackFile>& packs) {
  StoreContext& context = linker.context;
  const MultiPackIndex index = ReadMultiPackIndex(context.files, folder);
  const auto is_shared = [&](const std::string& pack) {
    const std::string file = "/" + pack + ".pack";
    std::error_code gone;
    return std::filesystem::equivalent(linker.from + file, context.packs() + file, gone);
  };
  return !index.packs.empty() && !IsIndexDue(packs, index, /*objects_min=*/0) &&
         std::ranges::all_of(index.packs, is_shared);
}

// Returns the names of the files, that of the index last.
Result<std::vector<std::string>> StageMultiPackIndex(const IndexLinker& linker) {
  env::FileSystem& files = linker.context.files;
  QUORATE_TRY(linker.Begin());
  QUORATE_TRY(linker.Link(kMultiPackName));
  const std::string path = linker.scratch + "/" + kMultiPackName;
  const std::size_t bytes = git::RawSize(linker.context.format);
  const std::uint64_t size = QUORATE_TRY(files.FileSize(path));
  const std::string checksum = QUORATE_TRY(files.ReadRange(path, size - bytes, bytes));
  const std::string stem = std::string(kMultiPackName) + "-" + HexEncode(checksum);
  std::vector<std::string> names = {stem + ".bitmap"};
  if (files.Exists(linker.from + "/" + stem + ".rev")) {  // Older versions of Git write one.
    names.push_back(stem + ".rev");
  }
  for (const std::string& name : names) {
    QUORATE_TRY(linker.Link(name));
  }
  if (IsUntrustedBitmap(files, linker.scratch + "/" + stem + ".bitmap")) {
    return Error(Code::kConflict, "an earlier release has written the bitmap");
  }
  names.emplace_back(kMultiPackName);
  return names;
}

Result<bool> HaveAllCommits(const IndexLinker& linker, const std::vector<PackFile>& packs) {
  StoreContext& context = linker.context;
  std::vector<std::string> indexes;
  indexes.reserve(packs.size());
  for (const PackFile& pack : packs) {
    indexes.push_back(context.packs() + "/" + pack.name + ".idx");
  }
  const ObjectNames own(context.files, context.format, std::move(indexes));
  const auto graph = CommitGraphs(linker.scratch, context.format, context.files).Current();
  const std::size_t size = git::RawSize(context.format);
  std::uint64_t found = 0;
  for (int range = 0; range < 256 && !linker.request.cancelled.stop_requested(); ++range) {
    const std::string names = QUORATE_TRY(own.Read(static_cast<std::uint8_t>(range)));
    for (std::string_view rest = names; !rest.empty(); rest.remove_prefix(size)) {
      found +=
          graph->Find(git::ObjectId::FromRaw(context.format, rest.substr(0, size)).value()) ? 1 : 0;
    }
  }
  return found > 0 && found == graph->commits();
}

// Returns the names of the files, that of the chain last. None: even the first file has other commits.
Result<std::vector<std::string>> StageCommitGraph(const IndexLinker& linker,
                                                  const std::string& chain,
                                                  const std::vector<PackFile>& packs) {
  env::FileSystem& files = linker.context.files;
  const std::string path = linker.scratch + "/" + kChainName;
  QUORATE_TRY(linker.Begin());
  std::vector<std::string> names;
  std::string taken;
  std::istringstream hashes(chain);
  for (std::string hash; hashes >> hash; taken += hash + "\n") {
    std::string name = "graph-" + hash + ".graph";
    QUORATE_TRY(files.WriteFile(path, taken + hash + "\n"));
    if (!linker.Link(name) || !QUORATE_TRY(HaveAllCommits(linker, packs))) {
      break;
    }
    names.push_back(std::move(name));
  }
  if (!names.empty()) {
    QUORATE_TRY(files.WriteFile(path, taken));
    QUORATE_TRY(files.Sync(path));
    names.emplace_back(kChainName);
  }
  return names;
}

}  // namespace

Result<bool> LinkMultiPackIndex(StoreContext& context, const std::vector<PackFile>& packs,
                                const RepackRequest& request, const std::string& scratch) {
  for (const std::string& relative : request.relatives) {
    const IndexLinker linker{context, request, scratch, relative + "/objects/pack"};
    if (!CoversOwnPacks(linker, linker.from, packs)) {
      continue;
    }
    // The relative may have renewed its index since.
    const Result<std::vector<std::string>> names = StageMultiPackIndex(linker);
    if (!names || !CoversOwnPacks(linker, scratch, packs)) {
      continue;
    }
    QUORATE_TRY(linker.Publish(*names, context.packs()));
    for (const std::string& name : QUORATE_TRY(context.files.List(context.packs()))) {
      if (name.starts_with(kMultiPackName) && std::ranges::count(*names, name) == 0) {
        QUORATE_TRY(context.files.RemoveAll(context.packs() + "/" + name));
      }
    }
    return true;
  }
  return false;
}

Status LinkCommitGraph(StoreContext& context, const std::vector<PackFile>& packs,
                       const RepackRequest& request, const std::string& scratch) {
  constexpr std::size_t kTriedMax = 4;  // Each attempt reads the names of all objects.
  const std::string graphs = "/objects/info/commit-graphs";
  std::set<std::string> tried;  // The first files of chains.
  for (const std::string& relative : request.relatives) {
    if (tried.size() == kTriedMax || context.graphs.Current()->commits() > 0) {
      break;
    }
    const IndexLinker linker{context, request, scratch, relative + graphs};
    const Result<std::string> chain = context.files.ReadFile(linker.from + "/" + kChainName);
    if (!chain || !tried.insert(chain->substr(0, chain->find('\n'))).second ||
        CommitGraphs(linker.from, context.format, context.files).HasForeignFilters()) {
      continue;
    }
    if (const auto names = QUORATE_TRY(StageCommitGraph(linker, *chain, packs)); !names.empty()) {
      QUORATE_TRY(context.files.CreateDirectories(context.root + graphs));
      QUORATE_TRY(context.graphs.RecordCharType());
      const Status published = linker.Publish(names, context.root + graphs);
      context.graphs.OnChanged();
      QUORATE_TRY(published);
    }
  }
  return Ok();
}

}  // namespace quorate::objects::internal
