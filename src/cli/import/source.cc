#include "cli/import/source.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/to_utf8.h"
#include "cli/common/git_process.h"
#include "cli/import/clone_failure.h"
#include "git/config/purge_list_file.h"
#include "git/object/object_id.h"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

Status CloneSource(ImportSource& source) {
  source.clone = QUORATE_TRY(ScratchFolder::Make());
  const fs::path path = source.clone->path() / "clone.git";
  // The server validates the objects. The caller's settings for a remote `origin` would add references.
  const Result<std::string> cloned = RunGit(WithCredential(
      source.address,
      CallOutside({"-c", "fetch.fsckObjects=false", "-c", "clone.defaultRemoteName=quorate-import",
                   "clone", "--mirror", "--quiet", "--template=", "--", source.address.text,
                   path.string()})));
  if (!cloned) {
    return ExplainCloneFailure(source.address, cloned.error());
  }
  source.folder = QUORATE_TRY(GitFolder::Find(path));
  return Ok();
}

Status CheckWholeHistory(const ImportSource& source) {
  std::error_code unknown;
  if (fs::exists(source.folder.common_dir / "shallow", unknown) &&
      !fs::is_empty(source.folder.common_dir / "shallow", unknown)) {
    return Error(
        Code::kInvalidArgument,
        "the source is shallow; `git fetch --unshallow` there gets the rest of its history");
  }
  const auto is_partial = [](const GitConfig::value_type& entry) {
    return entry.first == "extensions.partialclone" || entry.first.ends_with(".promisor");
  };
  if (std::ranges::any_of(source.config, is_partial)) {
    return Error(Code::kInvalidArgument,
                 "the source is a partial clone; import its origin, or a full clone");
  }
  return Ok();
}

// `git init` and `git clone` write these.
bool IsUsualSetting(const std::string& name) {
  constexpr std::array<std::string_view, 12> kUsual = {"core.repositoryformatversion",
                                                       "core.filemode",
                                                       "core.bare",
                                                       "core.logallrefupdates",
                                                       "core.ignorecase",
                                                       "core.symlinks",
                                                       "core.precomposeunicode",
                                                       "core.worktree",
                                                       "extensions.",
                                                       "remote.origin.",
                                                       "branch.",
                                                       "lfs.repositoryformatversion"};
  return std::ranges::any_of(kUsual,
                             [&name](std::string_view usual) { return name.starts_with(usual); });
}

// One line in UTF-8. gitweb reads other bytes as Latin-1.
std::string AsDescription(std::string_view text) {
  std::string line;
  std::istringstream words{ToUtf8(text, Transcode(text, "UTF-8", "UTF-8") ? "" : "ISO-8859-1")};
  for (std::string word; words >> word;) {
    line += (line.empty() ? "" : " ") + word;
  }
  return line;
}

// As in gitweb, the file comes before the variable.
std::string ReadDescription(const ImportSource& source) {
  constexpr std::size_t kDescriptionBytesMax = 4096;
  const fs::path path = source.folder.common_dir / "description";
  std::string text;
  // A link in the folder of another account could publish any file of the caller.
  if (std::error_code unknown; fs::is_regular_file(fs::symlink_status(path, unknown))) {
    std::ifstream file(path);
    text.resize(kDescriptionBytesMax);
    text.resize(static_cast<std::size_t>(file.read(text.data(), std::ssize(text)).gcount()));
    if (text.size() == kDescriptionBytesMax) {  // The cut must not split a character.
      text.resize(std::min(text.find_last_of(" \n"), text.size()));
    }
  }
  text = AsDescription(text);
  if (!text.empty() && !text.starts_with("Unnamed repository")) {
    return text;
  }
  const auto variable = source.config.find(std::string(kDescriptionVariable));
  return variable == source.config.end() ? "" : AsDescription(variable->second);
}

// Only names: values and subsections may hold credentials.
void NoteSettings(ImportSource& source) {
  std::set<std::string> names;
  for (const auto& [name, value] : source.config) {
    const bool is_description =
        name == kDescriptionVariable && AsDescription(value) == source.description;
    if (!IsUsualSetting(name) && !IsHideVariable(name) && !is_description) {
      const bool has_url = name.contains("://");
      names.insert(has_url ? name.substr(0, name.find('.')) + ".*" + name.substr(name.rfind('.'))
                           : name);
    }
  }
  std::error_code unknown;
  if (fs::exists(source.folder.common_dir / "info" / "grafts", unknown)) {
    names.insert("info/grafts");
  }
  if (!names.empty()) {
    source.left_out.push_back({.kind = Omission::Kind::kSettings,
                               .name = fmt::format("{}", fmt::join(names, ", ")),
                               .reason = "set what you need with `quorate repo config set`"});
  }
}

void NoteHooks(ImportSource& source) {
  std::set<std::string> names;
  for (const char* folder : {"hooks", "custom_hooks"}) {
    std::error_code error;
    for (fs::directory_iterator entry(source.folder.common_dir / folder, error), end;
         !error && entry != end; entry.increment(error)) {
      if (entry->path().extension() != ".sample") {
        names.insert(entry->path().filename().string());
      }
    }
  }
  if (!names.empty()) {
    source.left_out.push_back({.kind = Omission::Kind::kHooks,
                               .name = fmt::format("{}", fmt::join(names, ", ")),
                               .reason = "see `quorate hook set` and `quorate webhook add`"});
  }
}

// A stray `git init` in a folder of repositories must not hide them in silence. A working tree may be huge, so the search is shallow.
void NoteInnerRepositories(ImportSource& source) {
  constexpr int kDepthMax = 2;
  constexpr std::array<std::string_view, 7> kOwn = {".git", "objects", "refs",     "logs",
                                                    "lfs",  "modules", "worktrees"};
  const fs::path root = source.address.text;
  std::set<std::string> names;
  std::error_code error;
  for (fs::recursive_directory_iterator
           entry(root, fs::directory_options::skip_permission_denied, error),
       end;
       !error && entry != end; entry.increment(error)) {
    std::error_code unknown;
    const bool looks = entry->is_directory(unknown) && !entry->is_symlink(unknown) &&
                       std::ranges::count(kOwn, entry->path().filename().string()) == 0;
    const bool found = looks && IsRepositoryFolder(entry->path());
    if (found) {
      names.insert(entry->path().lexically_relative(root).string());
    }
    if (!looks || found || entry.depth() == kDepthMax) {
      entry.disable_recursion_pending();
    }
  }
  if (!names.empty()) {
    source.left_out.push_back({.kind = Omission::Kind::kRepositories,
                               .name = fmt::format("{}", fmt::join(names, ", ")),
                               .reason = "they lie inside this one; import them by their own paths",
                               .is_missing = source.listing.refs.empty()});
  }
}

std::vector<SourceAddress> LfsServersIn(const GitConfig& config) {
  std::vector<SourceAddress> servers;
  for (const auto& [name, value] : config) {
    if (name == "lfs.url" || name == "lfs.pushurl" ||
        (name.starts_with("remote.") && name.ends_with(".lfsurl"))) {
      servers.push_back(SourceAddress::Parse(value));
    }
  }
  return servers;
}

void AddLfsServer(ImportSource& source, const SourceAddress& server) {
  if (!std::ranges::contains(source.lfs_servers, server.text, &SourceAddress::text)) {
    source.lfs_servers.push_back(server);
  }
}

// The versions of .lfsconfig at the tips of the branches, each with one of its branches.
Result<std::map<std::string, std::string>> FindLfsConfigs(const ImportSource& source) {
  std::string input;
  for (const auto& [name, id] : source.listing.refs) {
    input += name.starts_with("refs/heads/") ? fmt::format("{}:.lfsconfig {}\n", id, name) : "";
  }
  const std::string found = QUORATE_TRY(source.folder.Run(
      {"cat-file", "--buffer", "--batch-check=%(objecttype) %(objectname) %(rest)"}, input));
  std::map<std::string, std::string> branches;
  for (const std::string_view line : Pieces(found)) {
    if (const std::vector<std::string_view> words = Pieces(line, ' ');
        words.size() == 3 && words[0] == "blob") {
      branches.emplace(words[1], words[2]);
    }
  }
  return branches;
}

Status NoteLfsConfigs(ImportSource& source, std::string_view new_server) {
  for (const auto& [blob, branch] : QUORATE_TRY(FindLfsConfigs(source))) {
    const Result<GitConfig> config = source.folder.ReadConfig("--blob=" + blob);
    // Clients cannot read a malformed one either.
    for (const SourceAddress& server :
         config ? LfsServersIn(*config) : std::vector<SourceAddress>()) {
      if (!server.text.starts_with(std::string(new_server) + "/")) {
        AddLfsServer(source, server);
        source.left_out.push_back(
            {.kind = Omission::Kind::kLfsConfig,
             .name = ".lfsconfig of " + branch,
             .reason =
                 fmt::format("it still leads clients to {}; commit its removal", server.text)});
      }
    }
  }
  return Ok();
}

Status ListSource(ImportSource& source) {
  source.listing = QUORATE_TRY(ListFolder(source.folder));
  // A clone guesses a branch for a detached HEAD. Only a bundle knows no better.
  if (!source.address.is_path) {
    RefListing remote = QUORATE_TRY(ListRemote(source.address, source.folder));
    if (!remote.head.empty()) {
      source.listing.head = remote.head;
    }
    source.listing.symbolic = std::move(remote.symbolic);
    source.listing.skipped.merge(remote.skipped);
  }
  for (const std::string& name : source.listing.symbolic) {
    source.left_out.push_back({.kind = Omission::Kind::kReference,
                               .name = name,
                               .reason = "it is symbolic, and arrives as an ordinary reference"});
  }
  return Ok();
}

Result<std::vector<std::string>> ReadExportedPurgeList(const GitFolder& folder) {
  const fs::path path = folder.common_dir / git::kPurgeListFile;
  std::vector<std::string> ids;
  if (std::error_code error; !fs::exists(path, error) && !error) {
    return ids;
  }
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (!git::ObjectId::FromHex(git::ObjectFormat::kSha1, line) &&
        !git::ObjectId::FromHex(git::ObjectFormat::kSha256, line)) {
      return Error(Code::kInvalidArgument,
                   fmt::format("line {} of {} is not an id; correct or delete it", ids.size() + 1,
                               path.string()));
    }
    ids.push_back(std::move(line));
  }
  if (!file.eof()) {
    return Error(Code::kInvalidArgument, fmt::format("cannot read {}", path.string()));
  }
  return ids;
}

// An empty repository would look like a success.
Status CheckSomeRefIsIntact(const RefListing& listing) {
  for (const auto& [name, skipped] : listing.skipped) {
    if (listing.refs.empty() && name.starts_with("refs/heads/")) {
      return Error(
          Code::kInvalidArgument,
          fmt::format("no reference of the source can be imported; {}: {}", name, skipped.reason));
    }
  }
  return Ok();
}

}  // namespace

Result<ImportSource> ImportSource::Open(SourceAddress address, std::string_view new_server,
                                        const ShowProgress& progress) {
  ImportSource source{.address = std::move(address)};
  std::error_code unknown;
  if (source.address.is_path && !fs::is_regular_file(source.address.text, unknown)) {
    source.folder = QUORATE_TRY(GitFolder::Find(source.address.text));
  } else {
    progress("cloning the source");
    QUORATE_TRY(CloneSource(source));
  }
  progress("reading the history");
  if (const fs::path file = source.folder.common_dir / "config"; fs::exists(file, unknown)) {
    source.config = QUORATE_TRY(source.folder.ReadConfig("--file=" + file.string()));
  }
  const auto format = source.config.find("extensions.objectformat");
  source.format = format == source.config.end() ? "sha1" : format->second;
  QUORATE_TRY(CheckWholeHistory(source));
  QUORATE_TRY(ListSource(source));
  if (source.clone == nullptr) {
    source.description = ReadDescription(source);
    NoteHooks(source);
    NoteSettings(source);
    NoteInnerRepositories(source);
    source.purged = QUORATE_TRY(ReadExportedPurgeList(source.folder));
    source.hide_rules = QUORATE_TRY(ReadHideRules(source.folder, source.listing.refs));
  }
  HistoryScan scan = QUORATE_TRY(ScanHistory(source.folder, source.listing));
  QUORATE_TRY(CheckSomeRefIsIntact(source.listing));
  source.lfs_files = std::move(scan.lfs_files);
  source.lfs_servers = LfsServersIn(source.config);
  if (scan.had_lfs_config || !source.lfs_files.empty()) {
    QUORATE_TRY(NoteLfsConfigs(source, new_server));
  }
  return source;
}

Result<RefListing> ImportSource::ListAgain() const {
  return address.is_path ? ListFolder(folder) : ListRemote(address, folder);
}

}  // namespace quorate::cli
