#include "archive/restore/test_restore.h"

#include <map>
#include <utility>

#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"
#include "archive/restore/server_restore.h"
#include "base/fields.h"
#include "git/object/lfs_pointer.h"

namespace quorate::archive {
namespace {

// The members of a request that travel as text.
struct RequestTexts {
  std::string position;
  std::string awaited;
  std::string writer_conflict;
  std::vector<std::string> purged;
  std::map<std::string, std::int64_t> purged_lfs_files;
  std::vector<std::string> segments;
};

void VisitRequest(auto& fields, auto& repository, RequestTexts& texts) {
  auto& identity = repository.identity;
  fields(repository.name, repository.partition, repository.format, repository.default_branch);
  fields(identity.random, identity.forked_from, identity.forked_at, identity.first_name);
  fields(texts.position, texts.awaited, texts.writer_conflict, texts.purged, texts.purged_lfs_files,
         texts.segments);
}

}  // namespace

std::string RestoreTestRequest::Encode() const {
  RequestTexts texts;
  texts.position = repository.position ? repository.position->Encode() : "";
  texts.writer_conflict = repository.writer_conflict ? repository.writer_conflict->Encode() : "";
  texts.awaited = repository.awaited ? repository.awaited->Encode() : "";
  for (const git::ObjectId& id : repository.purged) {
    texts.purged.push_back(id.ToHex());
  }
  for (const auto& [id, time] : repository.purged_lfs_files) {
    texts.purged_lfs_files[id.ToHex()] = time;
  }
  for (const SegmentName& name : segments) {
    texts.segments.push_back(name.ToString());
  }
  FieldWriter writer;
  VisitRequest(writer, repository, texts);
  return std::move(writer).Take();
}

std::optional<RestoreTestRequest> RestoreTestRequest::Decode(std::string_view bytes) {
  RestoreTestRequest request;
  ArchivedRepository& archived = request.repository;
  RequestTexts texts;
  FieldReader reader(bytes);
  VisitRequest(reader, archived, texts);
  const auto require = [&reader]<class T>(const std::optional<T>& parsed) {
    if (!parsed) {
      reader.Fail();
    }
    return parsed.value_or(T());
  };
  archived.position = ArchivedPosition::Decode(texts.position);
  archived.writer_conflict = WriterConflict::Decode(texts.writer_conflict);
  archived.awaited = Awaited::Decode(texts.awaited);
  for (const std::string& id : texts.purged) {
    archived.purged.push_back(require(git::ObjectId::FromHex(archived.format, id)));
  }
  for (const auto& [id, time] : texts.purged_lfs_files) {
    archived.purged_lfs_files[require(git::ParseLfsId(id))] = time;
  }
  for (const std::string& name : texts.segments) {
    request.segments.push_back(require(SegmentName::Parse(name)));
  }
  return reader.Finish() ? std::optional(std::move(request)) : std::nullopt;
}

Result<RestoreTestReport> RunRestoreTest(const ArchiveFiles& files,
                                         const RestoreTestRequest& request, cluster::Node& scratch,
                                         const std::function<Status(std::size_t bytes)>& pace) {
  Restored restored;
  QUORATE_TRY(RestoreRepositories(
      files, {.server = {}, .repositories = {request.repository}},
      {.with_consumers = true, .is_restore_test = true, .segments = request.segments, .pace = pace},
      scratch, [&restored](const ArchivedRepository&, const Restored& one) { restored = one; }));
  if (!restored.end) {
    return Error(Code::kCorruption, restored.end.error().message());
  }
  return RestoreTestReport{.last = restored.last,
                           .compared = restored.compared,
                           .state = std::move(restored.state),
                           .packs_read = std::move(restored.packs_read)};
}

Result<std::uint64_t> EstimateRestoreTestBytes(const ArchiveFiles& files,
                                               const RestoreTestRequest& request) {
  Timelines timelines =
      QUORATE_TRY(ListTimelines(files, request.repository.partition, Storage::Sizes::kWanted));
  const SegmentName any = request.segments.empty()
                              ? request.repository.position.value_or(ArchivedPosition()).segment
                              : request.segments.front();
  const SegmentChain chain(std::move(timelines[any.timeline]));
  std::uint64_t bytes = 0;
  for (const SegmentName& name : chain.segments()) {
    bytes += name.bytes;
  }
  return bytes;
}

}  // namespace quorate::archive
