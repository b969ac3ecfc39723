#include "query/browse/entry_targets.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "query/browse/pages.h"
#include "query/common/listing.h"
#include "query/files/blob.h"

namespace quorate::query {
namespace {

constexpr std::uint64_t kGitmodulesBytesMax = 1 << 20;

// The name of an item is a path, and its value the URL.
Status ListSubmodules(Repo& repo, const ObjectId& gitmodules, ListWriter& writer) {
  std::map<std::string, std::string> paths;  // Both by the name of the section.
  std::map<std::string, std::string> urls;
  const Sink take = [&](std::string_view record) {
    const std::string_view key = TakeLine(record);
    (key.ends_with(".url") ? urls : paths)[std::string(key.substr(0, key.rfind('.')))] = record;
    return Ok();
  };
  const GitCommand command{.arguments = {"config", "--no-includes", "--null", "--blob",
                                         gitmodules.ToHex(), "--get-regexp",
                                         R"(^submodule\..*\.(path|url)$)"}};
  if (const Status ran = repo.RunGit(command, RecordSplitter('\0', take)); !ran) {
    return IsRefusal(ran.error()) ? Ok() : ran;
  }
  for (const auto& [section, path] : paths) {
    QUORATE_TRY(urls.contains(section) ? writer.Add({path, urls[section]}) : Ok());
  }
  return Ok();
}

}  // namespace

bool IsSymbolicLink(const Entry& entry) {
  return CanonicalMode(entry.mode) == git::kLinkMode;
}

Result<std::string> ReadSymbolicLink(Repo& repo, const Entry& link) {
  return ReadBlobStart(repo, link.id, 4 << 10);
}

Result<std::optional<Entry>> FollowLinks(Repo& repo, const ObjectId& top, std::string_view path) {
  constexpr int kLinksMax = 16;
  constexpr std::size_t kPathBytesMax = 4 << 10;
  std::optional<Entry> none;
  std::vector<Entry> way = {{"", git::kDirectoryMode, top}};
  std::string replaced;
  for (int links = 0; !path.empty();) {
    const std::string_view name = TakeLine(path, '/');
    if (!way.back().is_folder() || (name == ".." && way.size() == 1) ||
        way.back().path.size() > kPathBytesMax) {
      return none;
    }
    if (name.empty() || name == "." || name == "..") {
      way.resize(way.size() - (name == ".." ? 1 : 0));
      continue;
    }
    const std::optional<Entry> entry = QUORATE_TRY(FindEntry(repo, way.back().id, name));
    if (!entry) {
      return none;
    }
    if (!IsSymbolicLink(*entry)) {
      way.push_back({JoinPath(way.back().path, name), entry->mode, entry->id});
      continue;
    }
    const std::string target = QUORATE_TRY(ReadSymbolicLink(repo, *entry));
    if (++links > kLinksMax || target.empty() || target.starts_with('/')) {
      return none;
    }
    replaced = JoinPath(target, path);
    path = replaced;
  }
  return std::optional(way.back());
}

Result<std::optional<std::string>> FindSubmoduleUrl(Repo& repo, const ObjectId& top,
                                                    std::string_view path) {
  std::optional<std::string> url;
  const std::optional<Entry> file = QUORATE_TRY(FindEntryCached(repo, top, ".gitmodules"));
  if (!file || !file->is_blob()) {
    return url;
  }
  const ObjectId id = file->id;
  if (QUORATE_TRY(repo.ReadInfo(id)).size > kGitmodulesBytesMax) {
    return url;
  }
  const auto produce = [&](ListWriter& writer) -> Status {
    QUORATE_TRY(writer.Add({}));  // So that the cache also keeps a list without submodules.
    return ListSubmodules(repo, id, writer);
  };
  const auto match = [&](const ListItem& item) -> Status {
    if (item.name != path) {
      return Ok();
    }
    url = item.value;
    return Enough();
  };
  QUORATE_TRY(UntilEnough(
      ReadListing(repo, {{"submodules", id.ToHex()}, ReadAhead::kAll, produce}, {}, match)));
  return url;
}

}  // namespace quorate::query
