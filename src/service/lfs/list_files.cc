#include "service/lfs/list_files.h"

#include <iterator>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/lfs_pointer.h"
#include "txn/lfs_records.h"

namespace quorate::service {
namespace {

// Keeps the files with the lowest ids. The first entry for an id stays.
void AddToPage(LfsFilePage& page, const LfsFileQuery& query, const Sha256Digest& id,
               ListedLfsFile file) {
  if (query.after && id <= *query.after) {
    return;
  }
  page.files.emplace(id, std::move(file));
  if (page.files.size() > query.limit) {
    page.files.erase(std::prev(page.files.end()));
    page.has_more = true;
  }
}

Result<std::vector<git::ObjectId>> FindVisibleTips(const RepositoryView& view,
                                                   const git::HiddenRefs& hidden) {
  std::vector<git::ObjectId> tips;
  const auto add = [&](const txn::Ref& ref) {
    if (ref.value.symref.empty() && !hidden.Hides(ref.name)) {
      tips.push_back(ref.value.id);
    }
    return true;
  };
  add({.name = "HEAD", .value = view.info.head});
  QUORATE_TRY(view.snapshot.ForEachRef(view.info.id, "", add));
  return tips;
}

}  // namespace

Result<LfsFilePage> ListLfsFiles(objects::ObjectStore& objects, const RepositoryView& view,
                                 const LfsFileQuery& query, const std::stop_token& cancelled) {
  LfsFilePage page;
  if (!query.missing && !QUORATE_TRY(view.snapshot.HasHadLfsFiles())) {
    return page;
  }
  const std::vector<git::ObjectId> tips = QUORATE_TRY(FindVisibleTips(view, query.hidden));
  const auto add_reached = [&](const git::LfsPointer& pointer, const git::ObjectId& /*blob*/,
                               std::string_view path) -> Status {
    const auto file = QUORATE_TRY(txn::FindLfsFile(view.snapshot, pointer.id));
    ListedLfsFile listed{.size = pointer.size, .path = std::string(path)};
    if (file && file->size == pointer.size) {
      listed.added_unix_micros = file->added_unix_micros;
    }
    // Clients neither send nor request an empty file.
    if (query.missing ? !listed.added_unix_micros && pointer.size > 0
                      : listed.added_unix_micros.has_value()) {
      AddToPage(page, query, pointer.id, std::move(listed));
    }
    return Ok();
  };
  QUORATE_TRY(objects.ForEachLfsPointer(tips, add_reached, cancelled));
  if (!query.missing && query.hidden.empty()) {
    QUORATE_TRY(txn::ForEachLfsFile(view.snapshot, [&](const txn::LfsFile& file) {
      AddToPage(page, query, file.id,
                {.size = file.size, .added_unix_micros = file.added_unix_micros});
      return Ok();
    }));
  }
  return page;
}

}  // namespace quorate::service
