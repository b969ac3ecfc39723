// TestRepo: a repository that both queries and real `git` read, so that tests can compare their answers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "git/testing/git_repo.h"
#include "objects/testing/memory_source.h"
#include "query/common/repo.h"

namespace quorate::query {

using Strings = std::vector<std::string>;

Strings LinesIn(std::string_view text);
// For `git fast-import`: a root commit on the branch "main".
std::string CommitOfFiles(const std::map<std::string, std::string>& files);

class TestRepo final : private Host, private objects::QuerySource {
 public:
  // `stream` is the input of `git fast-import`. HEAD names the branch "main".
  explicit TestRepo(std::string_view stream, git::ObjectFormat format = git::ObjectFormat::kSha1);

  Repo& repo() { return repo_; }
  git::GitRepo& git() { return git_; }
  // REQUIRES: the branch exists.
  ObjectId Branch(const std::string& name) const { return refs_.at("refs/heads/" + name).id; }
  ObjectId TreeOf(const std::string& branch) {
    return repo_.ReadLinks(Branch(branch)).value().tree;
  }
  // Has `git commit-graph write OPTIONS...` add a revision to a chain. Queries then use its changed-path filters.
  void WriteGraph(const std::string& revision, Strings options);
  // Makes it a new fork with the objects of this branch, but without the branch. Its newest commit is removed after
  // `lookups` more lookups of any object.
  void Inherit(const std::string& branch, int lookups);
  // How many processes the queries have started.
  int processes() const { return processes_; }
  // How many objects they have read.
  int reads() const { return reads_; }

 private:
  void Load();
  void CountLookup();

  Result<std::optional<Ref>> FindRef(std::string_view name) override;
  Status ForEachRef(std::string_view prefix, std::string_view first,
                    const Visit<Ref>& visit) override;
  Result<std::string> HeadTarget() override { return std::string("refs/heads/main"); }
  Result<std::optional<ObjectId>> RecentHead() override { return std::optional(Branch("main")); }
  Result<bool> CatchUp() override { return false; }
  bool HasInheritedObjects() override { return inherited_.has_value(); }
  std::string ObjectsKey() override { return ""; }
  Result<std::optional<std::string>> SnapshotKey() override { return std::optional(std::string()); }
  Result<GitOutcome> RunGit(const GitCommand& command, const Sink& output) override;
  Status Pace() override { return Ok(); }

  Result<std::optional<objects::SharedObject>> Find(const ObjectId& id,
                                                    std::uint64_t size_max) override {
    CountLookup();
    return source_.Find(id, size_max);
  }
  Result<std::optional<objects::internal::ObjectHead>> FindHead(const ObjectId& id) override {
    auto head = source_.FindHead(id);
    CountLookup();
    return head;
  }
  Result<std::optional<objects::PackedForm>> FindForm(const ObjectId& id) override {
    return source_.FindForm(id);
  }
  std::optional<git::CommitLinks> FindInGraph(const ObjectId& /*id*/) override {
    return std::nullopt;
  }
  const git::CommitGraph* commit_graph() override { return graph_ ? &*graph_ : nullptr; }
  objects::ObjectCache& cache() override { return source_.cache(); }
  Status ForEachId(const ObjectId& first, std::size_t bytes, const VisitId& visit) override;
  Result<ObjectId> Write(ObjectType type, std::string content) override;
  Result<bool> IsQuarantined(const ObjectId& id) override { return written_.contains(id); }
  Result<objects::internal::GitPlace> FindPlace() override {
    return Error(Code::kInternal, "queries start processes through their host");
  }

  git::GitRepo git_;
  std::map<ObjectId, git::Object> objects_;
  std::map<ObjectId, bool> written_;  // By queries. Whether `git` has it too.
  std::map<std::string, Ref, std::less<>> refs_;
  std::deque<std::string> graph_files_;
  std::optional<git::CommitGraph> graph_;
  std::optional<ObjectId> inherited_;
  int lookups_left_ = 0;
  int reads_ = 0;
  int processes_ = 0;
  objects::MemorySource source_{objects_, reads_};
  Caches caches_;
  Repo repo_;
};

}  // namespace quorate::query
