// DraftObjects is a QuerySource that overlays the objects of a repository with the new objects that one request
// creates.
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

// One thread at a time may use a DraftObjects, and calls may block. The destructor removes the scratch folder.
class DraftObjects final : public QuerySource {
 public:
  // `store` and `files` must outlive the DraftObjects. `scratch` is an absolute path that no other instance uses.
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

  // Makes later reads go through `source`, which has the objects of the store and more. `source` must outlive the
  // DraftObjects.
  void Widen(QuerySource& source) { base_ = &source; }
  // Returns the path of the scratch folder, and creates it if necessary. The caller may put its own files there, under
  // any name but "objects".
  Result<std::string> Scratch();

  Result<git::ObjectId> Write(git::ObjectType type, std::string content) override;
  // Returns whether the object can be read here although the store lacks it.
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
  // Visits the objects except the new ones. No caller has seen the ids of those yet, so none abbreviates them.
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
  std::size_t bytes_ = 0;  // The size of the objects in in_memory_.
};

}  // namespace quorate::objects
