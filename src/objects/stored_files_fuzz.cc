// Reads damaged packs, indexes and commit-graphs. The first byte selects the format. The next two have the
// size of the index, which the pack follows. All bytes after the first are also read as a commit-graph.
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/check.h"
#include "git/pack/commit_graph.h"
#include "git/pack/path_filter.h"
#include "objects/internal/read/pack_view.h"

namespace quorate::objects::internal {
namespace {

void ReadStoredPack(git::ObjectFormat format, std::string_view index_bytes, std::string_view pack) {
  const std::optional<git::PackIndex> index = git::PackIndex::Parse(format, index_bytes);
  if (!index) {
    return;
  }
  ObjectCache cache(64 << 10);
  const PackView view(format, *index, pack, cache);
  for (std::uint32_t position = 0; position < view.names().count(); ++position) {
    const git::ObjectId id = view.names().At(position);
    const std::optional<std::uint32_t> found = view.names().Find(id);
    QUORATE_CHECK(!found || view.names().At(*found) == id);
    const Result<ObjectHead> head = view.HeadAt(position);
    if (const Result<SharedObject> object = view.ObjectAt(position, 1 << 16); object && head) {
      QUORATE_CHECK(head->type == object->type && head->size == object->content.size());
    }
    const Result<PackedForm> form = view.FormAt(position);
    QUORATE_CHECK(!form || form->entry.ends_with(form->stream));
  }
}

// Any bytes of the file may be the name of a commit.
void ReadStoredGraph(git::ObjectFormat format, std::string_view file) {
  git::CommitGraph graph(format);
  const git::PathKey key("caf\xc3\xa9");
  const auto may_change = [&key](const git::PathFilter& filter) { return filter.MayHave(key); };
  for (std::size_t at = graph.Add(file) ? 0 : file.size(); at + git::RawSize(format) <= file.size();
       ++at) {
    const git::ObjectId id = *git::ObjectId::FromRaw(format, file.substr(at, git::RawSize(format)));
    const std::optional<git::CommitLinks> commit = graph.Find(id);
    QUORATE_CHECK(!commit || commit->parents.size() <= file.size());
    const git::ObjectId reached = graph.SkipUnchanged(id, may_change, 0, ~std::uint32_t{0});
    QUORATE_CHECK(reached == id || file.contains(reached.raw()));
  }
}

}  // namespace
}  // namespace quorate::objects::internal

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace objects = quorate::objects;
  namespace git = quorate::git;
  if (size < 3) {
    return 0;
  }
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const git::ObjectFormat format =
      (data[0] & 1) != 0 ? git::ObjectFormat::kSha1 : git::ObjectFormat::kSha256;
  const std::string_view index = input.substr(3, std::size_t{data[1]} << 8 | data[2]);
  objects::internal::ReadStoredPack(format, index, input.substr(3 + index.size()));
  objects::internal::ReadStoredGraph(format, input.substr(1));
  return 0;
}
