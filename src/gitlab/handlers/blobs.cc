// The RPCs that return the content of blobs.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "gitlab/handlers/messages.h"
#include "query/browse/generated.h"
#include "query/files/blob.h"
#include "query/files/tree.h"
#include "query/history/object_lists.h"
#include "query/history/revision.h"
#include "service/download/download_source.h"

namespace quorate::gitlab {
namespace {

// A negative limit means all.
std::uint64_t BytesWanted(std::int64_t limit, std::uint64_t size) {
  return limit < 0 ? size : std::min(size, static_cast<std::uint64_t>(limit));
}

// `response` has the other fields of the first message.
template <class Response>
Status SendBlob(Context& context, const ObjectId& id, std::uint64_t size, std::uint64_t bytes,
                Response& response) {
  response.set_oid(id.ToHex());
  response.set_size(static_cast<std::int64_t>(size));
  if (bytes == 0) {
    return context.Send(response);
  }
  const query::Sink sink = DataSink(context, response);
  // Workhorse passes GetBlob on to a client that may be slow. GitLab reads the other answers itself.
  return std::is_same_v<Response, gitaly::GetBlobResponse>
             ? service::DownloadBlob(context.worker(), context.repo(), id, size, bytes, sink)
             : query::StreamBlob(context.repo(), id, size, bytes, sink);
}

Status GetBlob(Context& context, const gitaly::GetBlobRequest& request) {
  QUORATE_TRY(CheckSet(request.oid(), "Oid"));
  gitaly::GetBlobResponse response;
  const std::optional<ObjectId> id = QUORATE_TRY(query::Resolve(context.repo(), request.oid()));
  const std::optional<query::ObjectInfo> info =
      id ? QUORATE_TRY(context.repo().FindInfo(*id)) : std::nullopt;
  if (!info || info->type != ObjectType::kBlob) {
    return context.Send(response);
  }
  return SendBlob(context, *id, info->size, BytesWanted(request.limit(), info->size), response);
}

std::string_view WithoutFinalSlashes(std::string_view path) {
  return path.size() > 1 ? path.substr(0, path.find_last_not_of('/') + 1) : path;
}

Status GetBlobs(Context& context, const gitaly::GetBlobsRequest& request) {
  for (const auto& wanted : request.revision_paths()) {
    QUORATE_TRY(CheckRevision(wanted.revision()));
  }
  for (const auto& wanted : request.revision_paths()) {
    gitaly::GetBlobsResponse response;
    response.set_revision(wanted.revision());
    response.set_path(std::string(WithoutFinalSlashes(wanted.path())));
    const std::optional<query::Entry> entry =
        QUORATE_TRY(EntryAt(context.repo(), wanted.revision(), response.path()));
    if (!entry) {
      QUORATE_TRY(context.Send(response));
      continue;
    }
    response.set_mode(static_cast<std::int32_t>(entry->mode));
    response.set_is_submodule(entry->is_submodule());
    response.set_type(entry->is_blob()     ? gitaly::BLOB
                      : entry->is_folder() ? gitaly::TREE
                                           : gitaly::COMMIT);
    const std::uint64_t size =
        entry->is_submodule() ? 0 : QUORATE_TRY(context.repo().ReadInfo(entry->id)).size;
    QUORATE_TRY(SendBlob(context, entry->id, size,
                         entry->is_blob() ? BytesWanted(request.limit(), size) : 0, response));
  }
  return request.revision_paths().empty() ? Invalid("empty RevisionPaths") : Ok();
}

Status GetTreeEntry(Context& context, const gitaly::TreeEntryRequest& request) {
  using Response = gitaly::TreeEntryResponse;
  QUORATE_TRY(CheckRevision(request.revision()));
  QUORATE_TRY(CheckSet(request.path(), "Path"));
  if (request.limit() < 0 || request.max_size() < 0) {
    return Invalid(request.limit() < 0 ? "negative Limit" : "negative MaxSize");
  }
  const std::optional<query::Entry> entry =
      QUORATE_TRY(EntryAt(context.repo(), request.revision(), WithoutFinalSlashes(request.path())));
  if (!entry) {
    return Refusal(StatusCode::kNotFound, "tree entry not found");
  }
  const std::uint64_t size =
      entry->is_submodule() ? 0 : QUORATE_TRY(context.repo().ReadInfo(entry->id)).size;
  if (entry->is_blob() && request.max_size() > 0 && std::cmp_greater(size, request.max_size())) {
    return Refusal(StatusCode::kFailedPrecondition,
                   fmt::format("object size ({}) is bigger than the maximum allowed size ({})",
                               size, request.max_size()));
  }
  Response response;
  response.set_type(entry->is_blob()     ? Response::BLOB
                    : entry->is_folder() ? Response::TREE
                                         : Response::COMMIT);
  response.set_mode(static_cast<std::int32_t>(entry->mode));
  return SendBlob(
      context, entry->id, size,
      entry->is_blob() ? BytesWanted(request.limit() == 0 ? -1 : request.limit(), size) : 0,
      response);
}

// A batch that ends its listing after `count_max` entries. With 0 or less it has no limit.
template <class Response>
class CountedBatch : public Batch<Response> {
 public:
  CountedBatch(Context& context, std::int64_t count_max)
      : Batch<Response>(context), count_max_(count_max) {}

  Status Count() { return ++count_ == count_max_ ? query::Enough() : Ok(); }

  Status Finish(Status listed) {
    QUORATE_TRY(query::UntilEnough(std::move(listed)));
    return this->Flush();
  }

 private:
  const std::int64_t count_max_;
  std::int64_t count_ = 0;
};

// A blob may continue in further items, which have no id. `describe` adds to the first item.
template <class Response, class Describe>
Status AddBlob(query::Repo& repo, CountedBatch<Response>& list, const ObjectId& id,
               std::uint64_t size, std::int64_t bytes_max, const Describe& describe) {
  bool begun = false;
  const query::Sink add = [&](std::string_view piece) {
    auto& item = *list->add_blobs();
    if (!std::exchange(begun, true)) {
      item.set_oid(id.ToHex());
      item.set_size(static_cast<std::int64_t>(size));
      describe(item);
    }
    item.set_data(piece.data(), piece.size());
    return list.Added(item);
  };
  QUORATE_TRY(query::StreamBlob(repo, id, size, BytesWanted(bytes_max, size),
                                [&add](std::string_view bytes) { return InPieces(bytes, add); }));
  QUORATE_TRY(begun ? Ok() : add(""));
  return list.Count();
}

Result<query::RevisionSet> BlobRevisions(
    Context& context, const google::protobuf::RepeatedPtrField<std::string>& revisions) {
  QUORATE_TRY(CheckRevisions(revisions, {.path = true, .pseudo = true}));
  return query::ParseRevisions(context.repo(), ListOf(revisions));
}

Status ListBlobs(Context& context, const gitaly::ListBlobsRequest& request) {
  const query::RevisionSet set = QUORATE_TRY(BlobRevisions(context, request.revisions()));
  CountedBatch<gitaly::ListBlobsResponse> list(context, request.limit());
  return list.Finish(query::WalkBlobs(
      context.repo(), set, [&](const ObjectId& id, std::string_view path) -> Status {
        const std::uint64_t size = QUORATE_TRY(context.repo().ReadInfo(id)).size;
        return AddBlob(context.repo(), list, id, size, request.bytes_limit(), [&](auto& item) {
          item.set_path(std::string(request.with_paths() ? path : ""));
        });
      }));
}

Status ListAllBlobs(Context& context, const gitaly::ListAllBlobsRequest& request) {
  CountedBatch<gitaly::ListAllBlobsResponse> list(context, request.limit());
  return list.Finish(query::ForEachObject(
      context.repo(), ObjectType::kBlob, [&](const ObjectId& id, std::uint64_t size) {
        return AddBlob(context.repo(), list, id, size, request.bytes_limit(), [](auto&) {});
      }));
}

// Ignores a blob that is not a pointer.
template <class Response>
Status AddPointer(query::Repo& repo, CountedBatch<Response>& list, const ObjectId& id,
                  std::uint64_t size) {
  const objects::SharedObject blob = size > query::kLfsPointerBytesMax
                                         ? objects::SharedObject()
                                         : QUORATE_TRY(repo.Read(id, ObjectType::kBlob));
  const std::optional<query::LfsPointer> pointer = query::ParseLfsPointer(blob.content);
  if (!pointer) {
    return Ok();
  }
  gitaly::LFSPointer& item = *list->add_lfs_pointers();
  item.set_oid(id.ToHex());
  item.set_size(static_cast<std::int64_t>(size));
  item.set_data(std::string(blob.content));
  item.set_file_oid(std::string(pointer->digest));
  item.set_file_size(pointer->size);
  QUORATE_TRY(list.Added(item));
  return list.Count();
}

Status GetLFSPointers(Context& context, const gitaly::GetLFSPointersRequest& request) {
  CountedBatch<gitaly::GetLFSPointersResponse> list(context, 0);
  for (const std::string& name : request.blob_ids()) {
    const std::optional<ObjectId> id = QUORATE_TRY(query::Resolve(context.repo(), name));
    if (!id) {
      return query::UnknownRevision(name);
    }
    const query::ObjectInfo info = QUORATE_TRY(context.repo().ReadInfo(*id));
    QUORATE_TRY(info.type == ObjectType::kBlob ? AddPointer(context.repo(), list, *id, info.size)
                                               : Ok());
  }
  return list.Finish(request.blob_ids().empty() ? Invalid("empty BlobIds") : Ok());
}

Status ListLFSPointers(Context& context, const gitaly::ListLFSPointersRequest& request) {
  const query::RevisionSet set = QUORATE_TRY(BlobRevisions(context, request.revisions()));
  CountedBatch<gitaly::ListLFSPointersResponse> list(context, request.limit());
  return list.Finish(
      query::WalkBlobs(context.repo(), set, [&](const ObjectId& id, std::string_view) -> Status {
        return AddPointer(context.repo(), list, id, QUORATE_TRY(context.repo().ReadInfo(id)).size);
      }));
}

Status ListAllLFSPointers(Context& context, const gitaly::ListAllLFSPointersRequest& request) {
  CountedBatch<gitaly::ListAllLFSPointersResponse> list(context, request.limit());
  return list.Finish(query::ForEachObject(context.repo(), ObjectType::kBlob,
                                          [&](const ObjectId& id, std::uint64_t size) {
                                            return AddPointer(context.repo(), list, id, size);
                                          }));
}

Result<bool> IsGenerated(query::Repo& repo, const gitaly::CheckBlobsGeneratedRequest::Blob& blob) {
  const std::optional<ObjectId> id = QUORATE_TRY(query::Resolve(repo, blob.revision()));
  if (!id) {
    return query::UnknownRevision(blob.revision());
  }
  if (QUORATE_TRY(repo.ReadInfo(*id)).type != ObjectType::kBlob) {
    return Invalid("object is not a blob");
  }
  return query::LooksGenerated(
      blob.path(), QUORATE_TRY(query::ReadBlobStart(repo, *id, query::kGeneratedProbeBytes)));
}

Status CheckBlobsGenerated(Context& context, const gitaly::CheckBlobsGeneratedRequest& first) {
  gitaly::CheckBlobsGeneratedRequest request = first;
  Batch<gitaly::CheckBlobsGeneratedResponse> batch(context);
  do {
    for (const auto& blob : request.blobs()) {
      QUORATE_TRY(CheckRevision(blob.revision(), {.path = true}));
      QUORATE_TRY(CheckSet(blob.path(), "path"));
    }
    for (const auto& blob : request.blobs()) {
      auto& item = *batch->add_blobs();
      item.set_revision(blob.revision());
      item.set_generated(QUORATE_TRY(IsGenerated(context.repo(), blob)));
      QUORATE_TRY(batch.Added(item));
    }
    QUORATE_TRY(request.blobs().empty() ? Invalid("empty blobs") : batch.Flush());
  } while (QUORATE_TRY(context.Receive(request)));
  return Ok();
}

}  // namespace

std::vector<Rpc> BlobRpcs() {
  return {
      {"AnalysisService/CheckBlobsGenerated", Needs::kReadById, Typed<CheckBlobsGenerated>},
      {"BlobService/GetBlob", Needs::kReadById, Typed<GetBlob>},
      {"BlobService/GetBlobs", Needs::kReadById, Typed<GetBlobs>},
      {"BlobService/GetLFSPointers", Needs::kReadById, Typed<GetLFSPointers>},
      {"BlobService/ListAllBlobs", Needs::kRead, Typed<ListAllBlobs>},
      {"BlobService/ListAllLFSPointers", Needs::kRead, Typed<ListAllLFSPointers>},
      {"BlobService/ListBlobs", Needs::kRead, Typed<ListBlobs>},
      {"BlobService/ListLFSPointers", Needs::kRead, Typed<ListLFSPointers>},
      {"CommitService/TreeEntry", Needs::kReadById, Typed<GetTreeEntry>},
  };
}

}  // namespace quorate::gitlab
