// Repo: one repository as a query sees it. Every function of this module reads through one.
//
// Queries are plain blocking functions that pass long results to a visitor. The error of a visitor ends the query.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/text.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "git/pack/commit_graph.h"
#include "objects/lru_map.h"
#include "objects/query_source.h"
#include "query/common/listing_cache.h"

namespace quorate::query {

using git::ObjectId;
using git::ObjectType;

template <class T>
using Visit = std::function<Status(const T&)>;
using Sink = std::function<Status(std::string_view bytes)>;

// A part of the node's memory budget, until the last copy is destroyed or the request ends.
using MemoryCharge = std::shared_ptr<const void>;

// For a visitor that needs no more. UntilEnough() turns it into a success.
Error Enough();
Status UntilEnough(Status status);

// kInvalidArgument: the caller has named something that the repository lacks.
Error UnknownRevision(std::string_view name);
bool IsUnknownRevision(const Error& error);
// What a `git` process has said when it refused its arguments; null for other errors.
const std::string* GitRefusalOf(const Error& error);
// Whether the error is one of these two. Any other error says nothing about the repository.
bool IsRefusal(const Error& error);

struct Ref {
  std::string name;
  ObjectId id;
  std::optional<ObjectId> peeled{};  // What an annotated tag finally points at.
};

// A `git` process that sees all objects, and by default no reference.
struct GitCommand {
  std::vector<std::string> arguments;
  std::string input{};
  std::string attributes{};                // In the format of gitattributes(5).
  std::vector<std::string> environment{};  // NAME=VALUE
  std::vector<std::string>
      then{};  // The arguments of a second one, which reads the output and sees no repository.
  // Writes a long input in place of `input`. REQUIRES: the process reads all of it before it writes much.
  std::function<Status(const Sink& input)> feed{};
  bool is_download = false;  // The output is long, so that a slow client keeps the process waiting.
  std::uint64_t memory_bytes =
      0;                   // What the process is expected to need for the files that it loads.
  bool sees_tags = false;  // Those that a fetch gets, whatever the caller may see.
  // The content of a temporary file, whose path becomes the last argument. Empty: there is none.
  std::string_view file{};
};
struct GitOutcome {
  int status = 0;
  std::string errors{};
};

// What a Repo needs of the server. All references are those of one snapshot.
class Host {
 public:
  virtual ~Host() = default;

  // Takes a full name or "HEAD", and follows symbolic references.
  virtual Result<std::optional<Ref>> FindRef(std::string_view name) = 0;
  // In the order of names, from `first` on, and without HEAD.
  virtual Status ForEachRef(std::string_view prefix, std::string_view first,
                            const Visit<Ref>& visit) = 0;
  // The branch that HEAD names, which need not exist. Empty if HEAD is detached.
  virtual Result<std::string> HeadTarget() = 0;
  // The object of HEAD, perhaps as of a moment ago.
  virtual Result<std::optional<ObjectId>> RecentHead() = 0;
  // Waits for the objects of all that was committed before the query. Returns false if they were there already.
  virtual Result<bool> CatchUp() = 0;
  // Whether the store has objects of another repository, which no caller may name.
  virtual bool HasInheritedObjects() = 0;
  // For the keys of caches. It differs between repositories, and changes when objects are pruned or purged.
  virtual std::string ObjectsKey() = 0;
  // The same for the visible references and the set of all objects. Nothing: no other request sees the same.
  virtual Result<std::optional<std::string>> SnapshotKey() = 0;

  // Fails like `output`, and then kills the process.
  virtual Result<GitOutcome> RunGit(const GitCommand& command, const Sink& output) = 0;
  // Long loops call it now and then. Fails if the caller has cancelled.
  virtual Status Pace() = 0;
  // As Repo::Charge(). A host need not have a budget.
  virtual Result<MemoryCharge> Charge(std::uint64_t /*bytes*/) { return MemoryCharge(); }
};

class Mailmap;

// What the queries of a node share. Nothing needs to be invalidated. Safe from any thread.
struct Caches {
  objects::LruMap<ObjectId, std::shared_ptr<const Mailmap>> mailmaps{
      8 << 20};  // By commit, and by blob.
  objects::LruMap<ObjectId, std::shared_ptr<const std::string>> attributes{8 << 20};  // By tree.
  ListingCache listings{23 << 20};
  // The paths of LFS locks by their ids. A reader checks each against its snapshot.
  objects::LruMap<std::uint64_t, std::string> lock_paths{7 << 20};
  objects::LruMap<std::string, std::string> program_versions{64 << 10};  // By name.
};

struct ObjectInfo {
  ObjectType type;
  std::uint64_t size = 0;
};

// Used by one thread at a time. The empty tree exists in every repository.
class Repo {
 public:
  // No query reads a larger object into memory.
  static constexpr std::uint64_t kObjectBytesMax = 64 << 20;
  // Charge() takes nothing for so much.
  static constexpr std::uint64_t kFreeBytesMax = 256 << 10;

  // All references outlive it.
  Repo(git::ObjectFormat format, objects::QuerySource& objects, Host& host, Caches& caches)
      : format_(format), objects_(objects), host_(host), caches_(caches) {}

  git::ObjectFormat format() const { return format_; }
  objects::QuerySource& objects() { return objects_; }
  Host& host() { return host_; }
  Caches& caches() { return caches_; }
  ObjectId zero() const { return ObjectId::Zero(format_); }
  const ObjectId& empty_tree() const;
  const ObjectId& empty_blob() const;

  Result<std::optional<ObjectInfo>> FindInfo(const ObjectId& id);
  // For objects that must exist, because another one refers to them. kResourceExhausted: it is too large.
  Result<ObjectInfo> ReadInfo(const ObjectId& id);
  // A large object is charged for as long as it lives, unless `paid` covers it.
  Result<objects::SharedObject> Read(const ObjectId& id, ObjectType type, MemoryCharge paid = {});
  Result<git::CommitLinks> ReadLinks(const ObjectId& commit);
  // As git::CommitGraph::SkipUnchanged(), for one Step() of work. REQUIRES: the commit exists.
  ObjectId SkipUnchanged(const ObjectId& commit, const git::CommitGraph::MayChange& may_change,
                         std::uint64_t date_min, std::uint32_t commits_max = 1024);
  Result<ObjectId> TargetOf(const ObjectId& tag);

  // Follows tags, and a commit to its tree, until it meets this type. Without a type it follows only tags.
  Result<std::optional<ObjectId>> Peel(ObjectId id, std::optional<ObjectType> type);

  // Call it before the memory is used. May wait; small amounts are free. Pass every error on: the host may
  // run the query again. kResourceExhausted: the budget has too little left.
  Result<MemoryCharge> Charge(std::uint64_t bytes) {
    return bytes <= kFreeBytesMax ? MemoryCharge() : host_.Charge(bytes);
  }

  // Cheap. Loops call it for each step.
  Status Step() { return ++steps_ % kStepsPerPace == 0 ? host_.Pace() : Ok(); }

  // If the process fails, GitRefusalOf() has its message.
  Status RunGit(const GitCommand& command, const Sink& output);
  // The same for a short output.
  Result<std::string> AskGit(const GitCommand& command);

 private:
  static constexpr std::uint32_t kStepsPerPace = 64;

  void NoteMiss();

  const git::ObjectFormat format_;
  objects::QuerySource& objects_;
  Host& host_;
  Caches& caches_;
  std::uint32_t steps_ = 0;
  bool has_missed_ = false;
};

// Cuts a stream into records that end with `end`, and passes them on without it.
class RecordSplitter {
 public:
  RecordSplitter(char end, Sink sink) : end_(end), sink_(std::move(sink)) {}

  // kResourceExhausted: a record is longer than Repo::kObjectBytesMax.
  Status operator()(std::string_view bytes);

 private:
  char end_;
  Sink sink_;
  std::string begun_;
};

}  // namespace quorate::query
