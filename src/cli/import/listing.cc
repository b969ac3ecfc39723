#include "cli/import/listing.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "cli/common/git_process.h"
#include "git/ref_name.h"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kBranchFolder = "refs/heads/";

// `type` is empty if it is not known.
void AddListedRef(RefListing& listing, const std::string& name, std::string_view id,
                  std::string_view type) {
  if (name == "refs/stash") {
    listing.Skip(name, "a stash belongs to one working tree", /*is_missing=*/false);
  } else if (type == "missing") {
    listing.Skip(name, fmt::format("it is broken: the source lacks the object {}", id),
                 /*is_missing=*/false);
  } else if (!git::IsValidRefName(name) || git::IsOneLevelRefName(name) ||
             git::HasLongRefComponent(name) || name.starts_with("refs/quorate/")) {
    listing.Skip(name, "the name is invalid on the server; rename it in the source",
                 /*is_missing=*/true);
  } else if (name.starts_with(kBranchFolder) && !type.empty() && type != "commit") {
    listing.Skip(name, fmt::format("it is broken: a branch cannot point at a {}", type),
                 /*is_missing=*/true);
  } else {
    listing.refs.emplace(name, id);
  }
}

void SetListedHead(RefListing& listing, std::string head) {
  listing.head = std::move(head);
  if (listing.is_detached() || listing.head.empty()) {
    return;
  }
  const std::string branch = listing.head.substr(kSymbolicPrefix.size());
  if (!branch.starts_with(kBranchFolder) || !git::IsValidRefName(branch) ||
      git::HasLongRefComponent(branch)) {
    listing.Skip("HEAD", fmt::format("it points at '{}', which is not a branch", branch),
                 /*is_missing=*/true);
  }
}

// Git takes a folder that it cannot read for an empty one.
Status CheckRefsReadable(const GitFolder& folder) {
  std::error_code error;
  const char* const name =
      fs::is_directory(folder.common_dir / "reftable", error) ? "reftable" : "refs";
  for (fs::recursive_directory_iterator entry(folder.common_dir / name, error), end;
       !error && entry != end; entry.increment(error)) {
    if (!entry->is_symlink(error) && ::access(entry->path().c_str(), R_OK) != 0) {
      error = std::make_error_code(std::errc::permission_denied);
      break;
    }
  }
  if (error) {
    return Error(Code::kInternal,
                 fmt::format("cannot read the folder {} of the source: {}", name, error.message()));
  }
  return Ok();
}

std::string FaultOfAlternates(const fs::path& objects) {
  std::ifstream alternates(objects / "info" / "alternates");
  for (std::string line; std::getline(alternates, line);) {
    if (!line.empty() && !line.starts_with('#') &&
        ::access((objects / line).c_str(), R_OK | X_OK) != 0) {
      return fmt::format("its alternate {} cannot be read", line);
    }
  }
  return "";
}

std::string FaultOfObjectFiles(const fs::path& objects) {
  std::error_code error;
  for (fs::recursive_directory_iterator entry(objects, error), end; !error && entry != end;
       entry.increment(error)) {
    fs::path needed = entry->path();
    if (needed.extension() == ".pack" || needed.extension() == ".idx") {
      needed.replace_extension(needed.extension() == ".pack" ? ".idx" : ".pack");
    }
    for (const fs::path& file : {entry->path(), needed}) {
      if (::access(file.c_str(), R_OK) != 0) {
        return fmt::format("{} cannot be read", file.string());
      }
    }
  }
  return error ? fmt::format("{} cannot be read", objects.string()) : "";
}

// Git also calls an object missing if its file is cut off or damaged, but then it complains.
Result<std::string> FaultOfReading(const GitFolder& folder, const std::string& id_lines) {
  constexpr std::string_view kComplaint = "error: ";
  const auto process =
      QUORATE_TRY(GitProcess::Start(folder.Call({"cat-file", "--batch-check"}, id_lines)));
  QUORATE_TRY(process->Finish());
  const std::string errors = process->errors();
  for (const std::string_view line : Pieces(errors)) {
    if (line.starts_with(kComplaint)) {
      return fmt::format("Git reports: {}", line.substr(kComplaint.size()));
    }
  }
  return std::string();
}

// Why objects that Git calls missing may have existed; empty if all files of the source are in reach and intact.
Result<std::string> FaultOfObjects(const GitFolder& folder, const std::string& id_lines) {
  for (const fs::path& objects : folder.ObjectFolders()) {
    for (const auto look : {FaultOfAlternates, FaultOfObjectFiles}) {
      if (std::string fault = look(objects); !fault.empty()) {
        return fault;
      }
    }
  }
  return FaultOfReading(folder, id_lines);
}

// A stale reference is litter, but a repository without its default branch is not whole.
void RequireDefaultBranch(RefListing& listing) {
  if (!listing.head.starts_with(kSymbolicPrefix)) {
    return;
  }
  const auto broken = listing.skipped.find(listing.head.substr(kSymbolicPrefix.size()));
  if (broken != listing.skipped.end()) {
    broken->second.is_missing = true;
  }
}

void AddIgnoredRefs(RefListing& listing, std::string_view errors) {
  for (const std::string_view line : Pieces(errors)) {
    const std::size_t name = line.find(" refs/");
    if (line.starts_with("warning: ignoring ") && name != std::string_view::npos) {
      const bool has_id = line.find("broken name") < name;
      listing.Skip(std::string(line.substr(name + 1)),
                   has_id ? "it is broken: Git ignores its invalid name"
                          : "it is broken: Git cannot read it",
                   /*is_missing=*/false);
    }
  }
}

// `git for-each-ref` fails if it must show the type of a missing object. Without `asks_types` another command finds them.
Result<RefListing> ListRefsOf(const GitFolder& folder, bool asks_types) {
  const auto process = QUORATE_TRY(GitProcess::Start(
      folder.Call({"for-each-ref", fmt::format("--format=%(objectname) {} %(refname) %(symref)",
                                               asks_types ? "%(objecttype)" : "-")})));
  const std::string output = QUORATE_TRY(process->Finish());
  const std::vector<std::string_view> lines = Pieces(output);
  std::vector<std::string> ids;
  for (std::size_t i = 0; i < lines.size() && !asks_types; ++i) {
    ids.emplace_back(lines[i].substr(0, lines[i].find(' ')));
  }
  const std::vector<std::string> types = QUORATE_TRY(folder.TypesOf(ids));
  std::string missing;
  for (std::size_t i = 0; i < types.size(); ++i) {
    missing += types[i] == "missing" ? ids[i] + "\n" : "";
  }
  const std::string fault = missing.empty() ? "" : QUORATE_TRY(FaultOfObjects(folder, missing));
  RefListing listing;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::vector<std::string_view> words = Pieces(lines[i], ' ');
    const std::string name(words.at(2));
    if (!fault.empty() && types[i] == "missing") {
      listing.Skip(name, fmt::format("the source lacks the object {}, and {}", words[0], fault),
                   /*is_missing=*/true);
      continue;
    }
    AddListedRef(listing, name, words[0], asks_types ? words[1] : types[i]);
    if (words.size() > 3 && listing.refs.contains(name)) {
      listing.symbolic.push_back(name);
    }
  }
  AddIgnoredRefs(listing, process->errors());
  return listing;
}

// The usual file saves a process.
Result<std::string> ReadHeadOf(const GitFolder& folder) {
  std::error_code unknown;
  const fs::path file = folder.git_dir / "HEAD";
  if (std::string head = FirstLineOf(file); !fs::is_symlink(file, unknown) &&
                                            head.starts_with("ref: refs/") &&
                                            !head.ends_with("/.invalid")) {
    return head;
  }
  const Result<std::string> branch = folder.Run({"symbolic-ref", "--quiet", "HEAD"});
  const std::string line = branch ? std::string(kSymbolicPrefix) + *branch
                                  : QUORATE_TRY(folder.Run({"rev-parse", "--verify", "HEAD"}));
  return line.substr(0, line.find('\n'));
}

// Git reads a web page without a line end as the empty list of its dumb protocol. Only a Git server sends packets.
Result<std::string> ListAgainUnlessPage(GitCall call, const GitFolder& clone) {
  const fs::path trace = clone.git_dir / "packets";
  std::error_code unknown;
  fs::remove(trace, unknown);
  call.environment.push_back("GIT_TRACE_PACKET=" + trace.string());
  std::string output = QUORATE_TRY(RunGit(call));
  if (output.empty() && FirstLineOf(trace).empty()) {
    return Error(Code::kInvalidArgument,
                 "the source is not a Git repository: the server answers with a web page, such as "
                 "one for signing in; check the URL and the credential");
  }
  return output;
}

}  // namespace

RefIds RefListing::Tips() const {
  RefIds tips = refs;
  if (is_detached()) {
    tips.emplace("HEAD", head);
  }
  return tips;
}

void RefListing::Skip(const std::string& name, std::string reason, bool is_missing) {
  skipped[name] = {.reason = std::move(reason), .is_missing = is_missing};
  refs.erase(name);
  if (name == "HEAD") {
    head.clear();
  }
}

Result<RefListing> ListFolder(const GitFolder& folder) {
  QUORATE_TRY(CheckRefsReadable(folder));
  Result<RefListing> listed = ListRefsOf(folder, /*asks_types=*/true);
  RefListing listing =
      listed ? *std::move(listed) : QUORATE_TRY(ListRefsOf(folder, /*asks_types=*/false));
  SetListedHead(listing, QUORATE_TRY(ReadHeadOf(folder)));
  RequireDefaultBranch(listing);
  return listing;
}

Result<RefListing> ListRemote(const SourceAddress& address, const GitFolder& clone) {
  // Outside of a repository, Git 2.47 crashes if the caller's settings have a refspec.
  const GitCall call =
      WithCredential(address, CallOutside({"--git-dir=" + clone.git_dir.string(), "ls-remote",
                                           "--symref", "--", address.text}));
  std::string output = QUORATE_TRY(RunGit(call));
  if (output.empty()) {
    output = QUORATE_TRY(ListAgainUnlessPage(call, clone));
  }
  RefListing listing;
  std::string head;
  for (const std::string_view line : Pieces(output)) {
    const std::string_view value = line.substr(0, line.find('\t'));
    const std::string name(line.substr(line.find('\t') + 1));
    if (name == "HEAD") {
      head = head.empty() ? value : head;  // The branch comes before the id.
    } else if (value.starts_with(kSymbolicPrefix)) {
      listing.symbolic.push_back(name);
    } else if (!name.ends_with("^{}")) {
      AddListedRef(listing, name, value, "");
    }
  }
  SetListedHead(listing, std::move(head));
  return listing;
}

}  // namespace quorate::cli
