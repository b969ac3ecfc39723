#include "service/push/pushed_attributes.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "objects/query_source.h"
#include "query/common/repo.h"
#include "query/files/attributes.h"

namespace quorate::service {
namespace {

Error NoProcessForPush() {
  return {Code::kInternal, "no process can read the objects of this push"};
}

// The objects of the pack and of the store.
class PushedObjects final : public objects::QuerySource {
 public:
  PushedObjects(objects::ObjectStore& store, objects::PackReceiver& receiver)
      : store_(store.NewQuerySource()), receiver_(receiver) {}

  Result<std::optional<objects::SharedObject>> Find(const git::ObjectId& id,
                                                    std::uint64_t size_max) override {
    std::optional<git::Object> object = QUORATE_TRY(receiver_.Find(id));
    if (!object) {
      return std::optional<objects::SharedObject>();
    }
    if (object->content.size() > size_max) {
      return objects::internal::ObjectTooLarge(id, size_max);
    }
    return std::optional(objects::SharedObject::Of(object->type, std::move(object->content)));
  }
  Result<std::optional<objects::internal::ObjectHead>> FindHead(const git::ObjectId& id) override {
    return receiver_.FindHead(id);
  }
  Result<std::optional<objects::PackedForm>> FindForm(const git::ObjectId& id) override {
    return store_->FindForm(id);
  }
  std::optional<git::CommitLinks> FindInGraph(const git::ObjectId& /*id*/) override {
    return std::nullopt;
  }
  const git::CommitGraph* commit_graph() override { return nullptr; }
  objects::ObjectCache& cache() override { return store_->cache(); }
  Status ForEachId(const git::ObjectId& first, std::size_t bytes, const VisitId& visit) override {
    return store_->ForEachId(first, bytes, visit);
  }
  Result<objects::internal::GitPlace> FindPlace() override { return NoProcessForPush(); }

 private:
  const std::unique_ptr<objects::QuerySource> store_;
  objects::PackReceiver& receiver_;
};

// For queries that read only trees and blobs. A push blocks a thread that other pushes need, so their work is bounded.
class HostOfPush final : public query::Host {
 public:
  Result<std::optional<query::Ref>> FindRef(std::string_view /*name*/) override {
    return std::optional<query::Ref>();
  }
  Status ForEachRef(std::string_view /*prefix*/, std::string_view /*first*/,
                    const query::Visit<query::Ref>& /*visit*/) override {
    return Ok();
  }
  Result<std::string> HeadTarget() override { return std::string(); }
  Result<std::optional<git::ObjectId>> RecentHead() override {
    return std::optional<git::ObjectId>();
  }
  Result<bool> CatchUp() override { return false; }
  bool HasInheritedObjects() override { return false; }
  std::string ObjectsKey() override { return ""; }
  Result<std::optional<std::string>> SnapshotKey() override { return std::optional<std::string>(); }
  Result<query::GitOutcome> RunGit(const query::GitCommand& /*command*/,
                                   const query::Sink& /*output*/) override {
    return NoProcessForPush();
  }
  Status Pace() override {
    constexpr std::uint64_t kPacesMax = 1 << 20;  // About 64 million lines of attributes.
    if (++paces_ > kPacesMax) {
      return Error(Code::kInvalidArgument,
                   "the push has too many LFS pointers without files to check their attributes; "
                   "send the files, or set pushRule.lfs to false");
    }
    return Ok();
  }

 private:
  std::uint64_t paces_ = 0;
};

}  // namespace

class PushedAttributes::Impl {
 public:
  Impl(objects::ObjectStore& store, objects::PackReceiver& receiver)
      : objects_(store, receiver), repo_(store.format(), objects_, host_, caches_) {}

  Result<bool> IsLfs(const git::ObjectId& revision, std::string_view path) {
    constexpr std::size_t kRevisionsMax = 8;
    auto known = attributes_.find(revision);
    if (known == attributes_.end()) {
      if (attributes_.size() == kRevisionsMax) {
        attributes_.clear();
      }
      const git::ObjectId tree =
          QUORATE_TRY(repo_.Peel(revision, git::ObjectType::kTree)).value_or(repo_.empty_tree());
      known = attributes_.try_emplace(revision, repo_, tree).first;
    }
    const query::Attribute filter = QUORATE_TRY(known->second.Find(path, "filter"));
    return filter.state == query::Attribute::State::kValue && filter.value == "lfs";
  }

 private:
  PushedObjects objects_;
  HostOfPush host_;
  query::Caches caches_;  // Not those of the node, because the push may be refused.
  query::Repo repo_;
  std::map<git::ObjectId, query::Attributes> attributes_;
};

PushedAttributes::PushedAttributes(objects::ObjectStore& store, objects::PackReceiver& receiver)
    : impl_(std::make_unique<Impl>(store, receiver)) {
}

PushedAttributes::~PushedAttributes() = default;

Result<bool> PushedAttributes::IsLfs(const git::ObjectId& revision, std::string_view path) {
  return impl_->IsLfs(revision, path);
}

}  // namespace quorate::service
