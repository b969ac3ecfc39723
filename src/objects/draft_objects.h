// DraftObjects: the objects of a repository, and on top of them those that one request makes.
//
// New objects stay in memory. When they grow large or a `git` process starts, they move to a scratch folder, which is
// also the only place where that process writes. Nothing is synced, and nothing reaches the store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object.h"
#include "objects/internal/read/loose_objects.h"
#include "objects/query_source.h"

namespace quorate::objects {

// Used by one thread at a time; calls may block. Destroying it removes the folder.
class DraftObjects final : public QuerySource {
 public:
  // `store` and `files` outlive it. No other object uses the absolute path `scratch`.
  DraftObjects(git::ObjectFormat format, QuerySource& store, env::FileSystem& files,
               std::string scratch)
      : format_(format),
        store_(store),
        base_(&store),
        files_(files),
        scratch_(std::move(scratch)),
        loose_(scratch_ + "/objects", format, files) {}
  ~DraftObjects() override;
  DraftObjects(const DraftObjects&) = delete;
  DraftObjects& operator=(const DraftObjects&) = delete;

  // From now on it reads through `source`, which has the objects of the store and more, and outlives it.
  void Widen(QuerySource& source) { base_ = &source; }
  // Creates the folder if necessary. The caller may put other files than "objects" into it.
  Result<std::string> Scratch();

  Result<git::ObjectId> Write(git::ObjectType type, std::string content) override;
  // Whether the object is here, and the store lacks it.
  Result<bool> IsQuarantined(const git::ObjectId& id) override;

  Result<std::optional<SharedObject>> Find(const git::ObjectId& id,
                                           std::uint64_t size_max) override;
  Result<std::optional<internal::ObjectHead>> FindHead(const git::ObjectId& id) override;
  Result<std::optional<PackedForm>> FindForm(const git::ObjectId& id) override {
    return base_->FindForm(id);
  }
  std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& id) override {
    return base_->FindInGraph(id);
  }
  const git::CommitGraph* commit_graph() override { return base_->commit_graph(); }
  ObjectCache& cache() override { return base_->cache(); }
  DamageWatch* damage() override { return store_.damage(); }
  // Leaves out the new objects: no caller has seen their names yet, so none abbreviates them.
  Status ForEachId(const git::ObjectId& first, std::size_t bytes, const VisitId& visit) override {
    return base_->ForEachId(first, bytes, visit);
  }
  Result<internal::GitPlace> FindPlace() override;

 private:
  Status Spill();

  const git::ObjectFormat format_;
  QuerySource& store_;
  QuerySource* base_;
  env::FileSystem& files_;
  const std::string scratch_;
  internal::LooseObjects loose_;
  bool has_scratch_ = false;
  std::map<git::ObjectId, SharedObject> in_memory_;
  std::size_t bytes_ = 0;  // Of these.
};

}  // namespace quorate::objects
