#include "hooks/new_commits.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "base/to_utf8.h"
#include "git/object/parsed_object.h"
#include "git/object/tree_diff.h"

namespace quorate::hooks {
namespace {

constexpr std::size_t kCommitMessageBytesMax = 16 << 10;
constexpr std::size_t kNameBytesMax = 1 << 10;
constexpr git::DiffBudget kDiffBudget = {
    .trees = 50'000, .tree_bytes = 256 << 20, .files = 1'000'000, .path_bytes = 64 << 20};

// An upper bound. A byte that is not UTF-8 becomes the three bytes of U+FFFD.
std::size_t JsonBytes(std::string_view text) {
  std::size_t bytes = std::string_view("\"\",").size();
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool short_escape = c == '"' || c == '\\' || c == '\n' || c == '\t';
    bytes += short_escape ? 2 : byte < 0x20 ? 6 : byte >= 0x80 ? 3 : 1;
  }
  return bytes;
}

bool Spend(std::size_t& left, std::string_view text) {
  const std::size_t bytes = JsonBytes(text);
  const bool fits = bytes <= left;
  left -= fits ? bytes : 0;
  return fits;
}

// Describes commits until the limits are used up.
class Summarizer {
 public:
  Summarizer(CommitGraph& graph, const FindObject& find, const EventLimits& limits)
      : graph_(graph), find_(find), left_(limits) {}

  // REQUIRES: the graph has the commit.
  CommitSummary Summarize(const git::ObjectId& id) {
    const CommitGraph::Commit& commit = *graph_.Find(id);
    CommitSummary summary{.id = id, .tree = commit.tree, .date_unix = commit.date};
    const bool has_text = AddText(summary);
    const bool has_files = AddFiles(commit, summary);
    truncated_ = truncated_ || !has_text || !has_files;
    return summary;
  }

  bool truncated() const { return truncated_; }

 private:
  std::string Take(std::string_view text, std::size_t size_max, std::string_view encoding) {
    std::string taken = ToUtf8(text.substr(0, size_max), encoding);
    const bool fits = Spend(left_.text_bytes, taken);
    truncated_ = truncated_ || text.size() > (fits ? size_max : 0);
    return fits ? taken : std::string();
  }

  CommitSummary::Person Take(const std::optional<git::ParsedPerson>& parsed,
                             std::string_view encoding) {
    const git::ParsedPerson person = parsed.value_or(git::ParsedPerson());
    return {.name = Take(person.name, kNameBytesMax, encoding),
            .email = Take(person.email.value_or(""), kNameBytesMax, encoding)};
  }

  // Reads the commit again: the graph keeps no text, because it holds many more commits.
  bool AddText(CommitSummary& summary) {
    const Result<std::optional<git::Object>> found = find_(summary.id, kEventObjectBytesMax);
    if (!found) {
      return false;
    }
    const std::optional<git::Object>& object = *found;
    if (!object) {
      return false;
    }
    const Result<git::ParsedCommit> parsed = git::ParseCommit(summary.id.format(), object->content);
    if (!parsed) {
      return false;
    }
    const std::string_view encoding = parsed->Encoding();
    summary.author = Take(parsed->Author(), encoding);
    summary.committer = Take(parsed->Committer(), encoding);
    summary.message = Take(parsed->Message(), kCommitMessageBytesMax, encoding);
    return true;
  }

  // Compares with the first parent. Returns whether it has listed all files.
  bool AddFiles(const CommitGraph::Commit& commit, CommitSummary& summary) {
    std::optional<git::ObjectId> old;
    if (!commit.parents.empty()) {
      const CommitGraph::Commit* const parent = graph_.Find(commit.parents.front());
      if (parent == nullptr) {
        return false;
      }
      old = parent->tree;
    }
    const Result<git::DiffEnd> end = git::DiffTrees(
        old, commit.tree, [this](const git::ObjectId& id) { return FindTree(id); }, budget_,
        [&](const git::FileChange& change) { return AddFile(change, summary); });
    return end && *end == git::DiffEnd::kComplete;
  }

  // A missing tree must not count as empty, or its files would be listed as added or removed.
  Result<std::optional<git::Object>> FindTree(const git::ObjectId& id) const {
    std::optional<git::Object> tree = QUORATE_TRY(find_(id, kEventObjectBytesMax));
    if (!tree) {
      return Error(Code::kNotFound, "a tree is missing");
    }
    return tree;
  }

  Status AddFile(const git::FileChange& change, CommitSummary& summary) {
    if (!Spend(left_.path_bytes, change.path)) {
      return Error(Code::kResourceExhausted, "the event is full");
    }
    (!change.before  ? summary.added
     : !change.after ? summary.removed
                     : summary.modified)
        .emplace_back(change.path);
    return Ok();
  }

  CommitGraph& graph_;
  const FindObject& find_;
  EventLimits left_;
  git::DiffBudget budget_ = kDiffBudget;
  bool truncated_ = false;
};

std::optional<git::ObjectId> CommitOf(CommitGraph& graph, const std::optional<git::ObjectId>& id) {
  const std::optional<git::ObjectId> peeled = id ? graph.Peel(*id) : std::nullopt;
  return peeled && graph.Find(*peeled) != nullptr ? peeled : std::nullopt;
}

// `walked` is the range from `before` to `tip`.
bool IsRewritten(CommitGraph& graph, const CommitGraph::Range& walked, const git::ObjectId& before,
                 const git::ObjectId& tip) {
  const auto follows_before = [&](const git::ObjectId& id) {
    return std::ranges::count(graph.Find(id)->parents, before) > 0;
  };
  if (before == tip || std::ranges::any_of(walked.commits, follows_before)) {
    return false;
  }
  // If the two are too far apart for the walk, their dates decide.
  const CommitGraph::Commit* const former = graph.Find(before);
  return walked.complete || former == nullptr || former->date > graph.Find(tip)->date;
}

}  // namespace

NewCommits FindNewCommits(const CommitRange& range, const FindObject& find,
                          const EventLimits& limits) {
  CommitGraph graph(find);
  NewCommits found;
  const std::optional<git::ObjectId> tip = graph.Peel(range.after);
  if (!tip || graph.Find(*tip) == nullptr) {
    found.truncated = !tip;  // Otherwise it is a tree or a file.
    return found;
  }
  const std::optional<git::ObjectId> before = CommitOf(graph, range.before);
  const std::optional<git::ObjectId> default_tip = CommitOf(graph, range.default_tip);
  const std::optional<git::ObjectId> base = before ? before : default_tip;
  CommitGraph::Range walked =
      graph.Walk(*tip, base ? std::vector{*base} : std::vector<git::ObjectId>());
  found.rewritten =
      range.before && IsRewritten(graph, walked, before.value_or(*range.before), *tip);
  found.truncated = !walked.complete || walked.commits.size() > limits.commits;
  walked.commits.resize(std::min(walked.commits.size(), limits.commits));

  Summarizer summarizer(graph, find, limits);
  for (const git::ObjectId& id : walked.commits) {
    found.commits.push_back(summarizer.Summarize(id));
  }
  if (before && default_tip && !found.commits.empty()) {
    // A walk of its own, so that a default branch far ahead cannot use up the reads of the first.
    const std::set<git::ObjectId> shared = graph.Walk(*tip, {*before, *default_tip}).excluded;
    for (CommitSummary& commit : found.commits) {
      commit.distinct = !shared.contains(commit.id);
    }
  }
  if (found.commits.empty()) {
    found.head = summarizer.Summarize(*tip);
    found.head->distinct = false;
  } else {
    found.head = found.commits.front();
  }
  found.truncated = found.truncated || summarizer.truncated();
  std::ranges::reverse(found.commits);
  return found;
}

}  // namespace quorate::hooks
