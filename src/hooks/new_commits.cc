#include "hooks/new_commits.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "base/to_utf8.h"
#include "git/history/ancestry.h"
#include "git/history/history_walk.h"
#include "git/object/parsed_object.h"
#include "git/object/tree_diff.h"

namespace quorate::hooks {
namespace {

constexpr std::uint64_t kEventObjectBytesMax = 8 << 20;  // An event reads no larger object.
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

// The history that one event reads, within fixed bounds.
class EventHistory {
 public:
  explicit EventHistory(const FindObject& find)
      : find_([&find](const git::ObjectId& id) { return find(id, kEventObjectBytesMax); }) {}

  // Null: it is not a commit, it cannot be read, or the bounds are reached.
  git::CommitNode* Find(const std::optional<git::ObjectId>& id) {
    const Result<git::CommitNode*> node = id ? table_.Get(*id) : Result<git::CommitNode*>(nullptr);
    return id && node && !(*node)->tree.IsZero() ? *node : nullptr;
  }

  // Follows annotated tags. Returns nothing if the chain is too long or an object cannot be read.
  std::optional<git::ObjectId> Peel(std::optional<git::ObjectId> id) const {
    for (int depth = 0; id && depth <= kNestedTagsMax; ++depth) {
      Result<std::optional<git::Object>> found = find_(*id);
      const std::optional<git::Object> object = found ? *std::move(found) : std::nullopt;
      if (!object || object->type != git::ObjectType::kTag) {
        return object ? id : std::nullopt;
      }
      const Result<git::ParsedTag> tag = git::ParseTag(id->format(), object->content);
      id = tag ? std::optional(tag->target) : std::nullopt;
    }
    return std::nullopt;
  }

  struct Range {
    std::vector<git::CommitNode*> commits;  // The tip first.
    bool complete = false;
  };
  // Like `git rev-list TIP --not BASES`. A base may be null. The flags stay until the next walk.
  Range Walk(git::CommitNode& tip, const std::vector<git::CommitNode*>& bases) {
    table_.ClearFlags();
    git::HistoryWalk walk(table_, {});
    walk.AddTip(tip, /*excluded=*/false);
    for (git::CommitNode* const base : bases) {
      if (base != nullptr) {
        walk.AddTip(*base, /*excluded=*/true);
      }
    }
    Range range;
    range.complete =
        walk.ListAll(range.commits) && std::ranges::none_of(unreadable_, [this](const auto& id) {
          return table_.Get(id).value()->flags != 0;
        });
    std::erase_if(range.commits,
                  [&walk](const auto* node) { return !walk.Shows(*node) || node->tree.IsZero(); });
    return range;
  }

 private:
  static constexpr int kNestedTagsMax = 10;

  // An unreadable commit becomes a root without a tree, so that a walk lists the others.
  Result<git::CommitLinks> Read(const git::ObjectId& id) {
    Result<git::CommitLinks> links = commits_(id);
    if (links || commits_.exhausted()) {
      return links;
    }
    unreadable_.push_back(id);
    return git::CommitLinks();
  }

  const git::BoundedCommits::Find find_;
  git::BoundedCommits commits_{find_, /*commits_max=*/10'000, /*bytes_max=*/64 << 20};
  git::CommitTable table_{[this](const git::ObjectId& id) { return Read(id); }};
  std::vector<git::ObjectId> unreadable_;
};

// Describes commits until the limits are used up.
class Summarizer {
 public:
  Summarizer(EventHistory& history, const FindObject& find, const EventLimits& limits)
      : history_(history), find_(find), left_(limits) {}

  CommitSummary Summarize(const git::CommitNode& commit) {
    CommitSummary summary{.id = commit.id, .tree = commit.tree, .date_unix = commit.date};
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

  // Reads the commit again: the history keeps no text, because it holds many more commits.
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
  bool AddFiles(const git::CommitNode& commit, CommitSummary& summary) {
    std::optional<git::ObjectId> old;
    if (!commit.parents.empty()) {
      const git::CommitNode* const parent = history_.Find(commit.parents.front()->id);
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

  EventHistory& history_;
  const FindObject& find_;
  EventLimits left_;
  git::DiffBudget budget_ = kDiffBudget;
  bool truncated_ = false;
};

// `walked` is the range from `before` to `tip`. Returns true if the commits that would show the opposite are unreadable.
bool IsRewritten(const FindObject& find, const EventHistory::Range& walked,
                 const git::ObjectId& before, const git::ObjectId& tip) {
  const auto follows_before = [&before](const git::CommitNode* node) {
    return std::ranges::count(node->parents, before, &git::CommitNode::id) > 0;
  };
  if (before == tip || std::ranges::any_of(walked.commits, follows_before)) {
    return false;
  }
  if (walked.complete) {
    return true;
  }
  // The two are too far apart for the list of commits. Dates cannot decide, because a rebase renews them.
  git::BoundedCommits commits(
      [&find](const git::ObjectId& id) { return find(id, kEventObjectBytesMax); },
      /*commits_max=*/1'000'000, /*bytes_max=*/1 << 30);
  const Result<bool> forward = git::IsAncestor(std::ref(commits), before, tip);
  return !forward || !*forward;
}

}  // namespace

NewCommits FindNewCommits(const CommitRange& range, const FindObject& find,
                          const EventLimits& limits) {
  EventHistory history(find);
  NewCommits found;
  const std::optional<git::ObjectId> peeled = history.Peel(range.after);
  git::CommitNode* const tip = history.Find(peeled);
  if (tip == nullptr) {
    found.truncated = !peeled;  // Otherwise it is a tree or a file.
    found.rewritten = range.before && range.before != range.after;
    return found;
  }
  git::CommitNode* const before = history.Find(history.Peel(range.before));
  git::CommitNode* const default_tip = history.Find(history.Peel(range.default_tip));
  EventHistory::Range walked = history.Walk(*tip, {before != nullptr ? before : default_tip});
  found.rewritten =
      range.before &&
      IsRewritten(find, walked, before != nullptr ? before->id : *range.before, tip->id);
  found.truncated = !walked.complete || walked.commits.size() > limits.commits;
  walked.commits.resize(std::min(walked.commits.size(), limits.commits));

  Summarizer summarizer(history, find, limits);
  for (const git::CommitNode* const node : walked.commits) {
    found.commits.push_back(summarizer.Summarize(*node));
  }
  if (before != nullptr && default_tip != nullptr && !found.commits.empty()) {
    // A walk of its own, so that a default branch far ahead cannot use up the reads of the first.
    history.Walk(*tip, {before, default_tip});
    for (CommitSummary& commit : found.commits) {
      commit.distinct = !history.Find(commit.id)->Has(git::HistoryWalk::kExcluded);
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
