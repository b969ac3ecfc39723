#include "cli/import/tasks.h"

#include <fmt/format.h>
#include <strings.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "cli/common/git_process.h"
#include "cli/import/git_folder.h"
#include "git/repository_name.h"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

std::string_view WithoutAround(std::string_view text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
  return text.substr(0, text.find_last_not_of(characters) + 1);
}

std::string WithoutGitSuffix(std::string name) {
  constexpr std::size_t kSuffixBytes = 4;
  if (name.size() >= kSuffixBytes && strcasecmp(&name[name.size() - kSuffixBytes], ".git") == 0) {
    name.resize(name.size() - kSuffixBytes);
  }
  return name;
}

std::string AsPrefix(std::string_view as) {
  return as.empty() || as.ends_with('/') ? std::string(as) : std::string(as) + "/";
}

// "tool" of "host:team/tool.git/" and of "/srv/tool/.git".
std::string LastNameOf(const SourceAddress& source) {
  std::error_code unknown;
  const std::string whole =
      source.is_path ? fs::absolute(source.text, unknown).lexically_normal().string() : source.text;
  const std::string path = WithoutGitSuffix(std::string(WithoutAround(whole, "/")));
  const std::string_view stem = WithoutAround(path, "/");
  return std::string(stem.substr(stem.find_last_of(source.is_path ? "/" : "/:") + 1));
}

// A spreadsheet puts quotes around a field, and doubles those in it.
std::string FieldOfList(std::string_view text) {
  text = WithoutAround(text, " \t");
  if (text.size() < 2 || !text.starts_with('"') || !text.ends_with('"')) {
    return std::string(text);
  }
  std::string field;
  for (text = text.substr(1, text.size() - 2); !text.empty();) {
    field += text.front();
    text.remove_prefix(text.starts_with("\"\"") ? 2 : 1);
  }
  return field;
}

std::string FaultOfListLine(const std::string& source, const std::string& name) {
  std::error_code unknown;
  if (name.empty() && source.contains(' ') && !fs::exists(source, unknown)) {
    return "a tab, not a space, must separate the source from the name";
  }
  return !name.contains(" # ") ? "" : "a comment needs a line of its own";
}

bool IsAtOrBelow(const fs::path& path, const fs::path& folder) {
  return std::ranges::mismatch(folder, path).in1 == folder.end();
}

// Such a task fails with the reason, so that the repository is not passed over in silence.
bool IsBrokenRepository(const fs::path& folder) {
  std::error_code unknown;
  return folder.extension() == ".git" || folder.filename() == ".git" ||
         (fs::is_directory(folder / "refs", unknown) &&
          (fs::is_directory(folder / "objects", unknown) ||
           fs::is_regular_file(folder / "HEAD", unknown)));
}

// Finds the repositories below a folder. It follows symbolic links, and looks into no repository.
class FolderSearch {
 public:
  FolderSearch(fs::path root, std::vector<ImportTask>& tasks)
      : root_(std::move(root)), tasks_(tasks) {}

  void Search(const fs::path& folder, const std::string& prefix) {
    std::error_code error;
    if (!seen_.insert(fs::canonical(folder, error)).second && !error) {
      return;
    }
    std::set<fs::path> folders;
    for (fs::directory_iterator entry(folder, error), end; !error && entry != end;
         entry.increment(error)) {
      // A link that leads nowhere may be that to a disk which is not mounted.
      std::error_code dangling;
      if (entry->is_directory(dangling) || dangling || entry->path().extension() == ".git") {
        folders.insert(entry->path());
      }
    }
    // Every file system has that folder, which only root can read.
    if (error && folder.filename() != "lost+found") {
      Add(folder, std::string(WithoutAround(prefix, "/")),
          "cannot read the folder: " + error.message());
    }
    for (const fs::path& one : folders) {
      const std::string name = prefix + one.filename().string();
      if (one.filename() == ".quorate%export") {
        Add(one, name,
            "the export to this folder is unfinished, so repositories may be missing; repeat "
            "`quorate export`");
      } else if (IsRepositoryFolder(one) || IsBrokenRepository(one)) {
        Add(one, WithoutGitSuffix(name), "");
      } else if (!LeadsBack(one)) {
        Search(one, name + "/");
      }
    }
  }

 private:
  // Such a link would take the names of a folder that the search finds anyway, or bring in the root's neighbours.
  bool LeadsBack(const fs::path& folder) const {
    std::error_code error;
    const fs::path target = fs::canonical(folder, error);
    return !error && fs::is_symlink(folder, error) &&
           (IsAtOrBelow(target, root_) || IsAtOrBelow(root_, target));
  }

  void Add(const fs::path& folder, std::string name, std::string error) {
    tasks_.push_back({.source = {.text = folder.string(), .is_path = true},
                      .name = std::move(name),
                      .error = std::move(error)});
  }

  const fs::path root_;  // Canonical.
  std::vector<ImportTask>& tasks_;
  std::set<fs::path> seen_;
};

}  // namespace

std::vector<ImportTask> TasksOfSource(std::string_view source, std::string_view as) {
  std::error_code unknown;
  SourceAddress address = SourceAddress::Parse(source);
  if (fs::exists(source, unknown)) {  // Also with a colon.
    address = {.text = std::string(source), .is_path = true};
  }
  std::vector<ImportTask> tasks;
  if (address.is_path && fs::is_directory(address.text, unknown) &&
      !IsRepositoryFolder(address.text)) {
    FolderSearch(fs::canonical(address.text, unknown), tasks).Search(address.text, AsPrefix(as));
    if (tasks.empty()) {
      tasks.push_back({.source = address,
                       .name = std::string(as),
                       .error = "there is no repository in this folder"});
    }
    return tasks;
  }
  const bool is_prefix = as.empty() || as.ends_with('/');
  tasks.push_back({.source = address,
                   .name = is_prefix ? std::string(as) + LastNameOf(address)
                                     : WithoutGitSuffix(std::string(as))});
  return tasks;
}

Result<std::vector<ImportTask>> TasksOfList(std::string_view list, std::string_view prefix) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (list.contains('\0')) {
    return Error(Code::kInvalidArgument,
                 "the list is not UTF-8 text; save it as UTF-8, not UTF-16");
  }
  std::string lines(list);
  std::ranges::replace(lines, '\r', '\n');
  std::vector<ImportTask> tasks;
  for (std::string_view line : Pieces(lines)) {
    // In every line, because lists are joined.
    line.remove_prefix(line.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    line = WithoutAround(line, " \t");
    const std::size_t tab = std::min(line.find('\t'), line.size());
    const std::string source = FieldOfList(line.substr(0, tab));
    const std::string name = FieldOfList(line.substr(tab));
    if ((source.empty() && name.empty()) || source.starts_with('#')) {
      continue;
    }
    const std::string fault = FaultOfListLine(source, name);
    for (ImportTask& task : TasksOfSource(source, AsPrefix(prefix) + name)) {
      task.error = fault.empty() ? task.error : fault;
      tasks.push_back(std::move(task));
    }
  }
  if (tasks.empty()) {
    return Error(Code::kInvalidArgument, "the list names no repository");
  }
  return tasks;
}

void CheckTaskNames(std::vector<ImportTask>& tasks) {
  const auto goal = [](const ImportTask& task) -> const std::string& {
    return task.present_name.empty() ? task.name : task.present_name;
  };
  std::map<std::string, int> uses;
  for (const ImportTask& task : tasks) {
    uses[goal(task)] += task.error.empty() ? 1 : 0;
  }
  for (ImportTask& task : tasks) {
    if (!task.error.empty()) {
      continue;
    }
    if (const Status valid = git::CheckRepositoryName(task.name); !valid) {
      task.error = valid.error().message() + "; give it another name with --as or --list";
    } else if (const int count = uses[goal(task)]; count > 1) {
      task.error =
          fmt::format("{} sources would get this name{}; name them with --list", count,
                      task.present_name.empty() ? "" : ", which now leads to " + task.present_name);
    }
  }
}

}  // namespace quorate::cli
