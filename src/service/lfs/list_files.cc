#include "service/lfs/list_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/object/lfs_pointer.h"
#include "query/common/repo.h"
#include "txn/lfs_records.h"

namespace quorate::service {
namespace {

std::string_view CursorItemOf(const LfsFileQuery& query) {
  return query.after ? query.after->view() : "";
}

// Keeps the files with the lowest ids: those of the page, and more until a window is full.
class LfsFileCollector {
 public:
  explicit LfsFileCollector(const LfsFileQuery& query) : query_(query) {}

  // The first entry for an id stays.
  void Add(const Sha256Digest& id, const ListedLfsFile& file) {
    constexpr std::size_t kItemBytes = 44;
    if ((query_.after && id <= *query_.after) || (dropped_ && id >= *dropped_)) {
      return;
    }
    std::string value;
    AppendBigEndian64(value, file.size);
    AppendBigEndian64(value, static_cast<std::uint64_t>(file.added_unix_micros.value_or(0)));
    value += file.path ? "/" + *file.path : "";
    bytes_ += values_.emplace(id, value).second ? kItemBytes + value.size() : 0;
    while (values_.size() > query_.limit && bytes_ > query::ListWindow::kBytesMax) {
      const auto last = values_.extract(std::prev(values_.end()));
      bytes_ -= kItemBytes + last.mapped().size();
      dropped_ = last.key();
    }
  }

  // The first item stands for the cursor, whose file may be gone.
  query::ListingCache::Window Finish() const {
    auto window = std::make_shared<query::ListWindow>();
    window->Add({.name = CursorItemOf(query_)});
    for (const auto& [id, value] : values_) {
      window->Add({id.view(), value});
    }
    window->Seal(0, /*ends_list=*/!dropped_);
    return window;
  }

 private:
  const LfsFileQuery& query_;
  std::map<Sha256Digest, std::string> values_;
  std::size_t bytes_ = 0;
  std::optional<Sha256Digest> dropped_;  // The lowest id that did not fit.
};

// REQUIRES: the window has the cursor.
LfsFilePage LfsFilePageIn(const query::ListWindow& window, const LfsFileQuery& query) {
  LfsFilePage page;
  std::size_t next = window.Find({.name = CursorItemOf(query)}).value() + 1;
  for (; next < window.size() && page.files.size() < query.limit; ++next) {
    const auto [name, value] = window[next];
    Sha256Digest id;
    std::ranges::copy(name, id.bytes.begin());
    ListedLfsFile& file = page.files[id];
    file.size = ReadBigEndian64(value);
    if (!query.missing) {
      file.added_unix_micros = static_cast<std::int64_t>(ReadBigEndian64(value.substr(8)));
    }
    if (const std::string_view path = value.substr(16); !path.empty()) {
      file.path = path.substr(1);
    }
  }
  page.has_more = next < window.size() || !window.ends_list();
  return page;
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

Result<query::ListingCache::Window> CollectLfsFiles(objects::ObjectStore& objects,
                                                    const RepositoryView& view,
                                                    const LfsFileQuery& query,
                                                    const std::stop_token& cancelled) {
  LfsFileCollector files(query);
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
      files.Add(pointer.id, listed);
    }
    return Ok();
  };
  QUORATE_TRY(objects.ForEachLfsPointer(tips, add_reached, cancelled));
  if (!query.missing && query.hidden.empty()) {
    QUORATE_TRY(txn::ForEachLfsFile(view.snapshot, [&](const txn::LfsFile& file) {
      files.Add(file.id, {.size = file.size, .added_unix_micros = file.added_unix_micros});
      return Ok();
    }));
  }
  return files.Finish();
}

// The only item has the number of files and their bytes.
Result<query::ListingCache::Window> CollectCountWithoutPointers(objects::ObjectStore& objects,
                                                                const txn::Snapshot& snapshot,
                                                                const std::stop_token& cancelled) {
  std::set<Sha256Digest> ids;
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&ids](const txn::LfsFile& file) {
    ids.insert(file.id);
    return Ok();
  }));
  QUORATE_TRY(ids.empty() ? Ok() : objects.NewUnusedLfsFiles(cancelled)->Narrow(ids));
  std::uint64_t bytes = 0;
  for (const Sha256Digest& id : ids) {
    bytes += QUORATE_TRY(txn::FindLfsFile(snapshot, id)).value_or(txn::LfsFile()).size;
  }
  std::string value;
  AppendBigEndian64(value, ids.size());
  AppendBigEndian64(value, bytes);
  auto window = std::make_shared<query::ListWindow>();
  window->Add({.value = value});
  window->Seal(0, /*ends_list=*/true);
  return query::ListingCache::Window(std::move(window));
}

}  // namespace

Result<LfsFilePage> ListLfsFiles(const Services& services, objects::ObjectStore& objects,
                                 const RepositoryView& view, const LfsFileQuery& query,
                                 const std::stop_token& cancelled) {
  if (!query.missing && !QUORATE_TRY(view.snapshot.HasHadLfsFiles())) {
    return LfsFilePage();
  }
  const Position position = view.snapshot.position();
  const Sha256Digest key = query::ListKey(
      {fmt::format("LFS files {} {} {} {} {}", view.snapshot.storage_id().value, position.lsn.value,
                   position.term.value, query.missing, query.hidden.empty())});
  query::ListingCache& cache = services.query_caches.listings;
  if (const auto window = cache.Find(key, {.name = CursorItemOf(query)})) {
    if (LfsFilePage page = LfsFilePageIn(*window, query);
        page.files.size() == query.limit || !page.has_more) {
      return page;
    }
  }
  const auto window = QUORATE_TRY(CollectLfsFiles(objects, view, query, cancelled));
  cache.Insert(key, window);
  return LfsFilePageIn(*window, query);
}

Result<LfsFileCount> CountLfsFilesWithoutPointers(const Services& services,
                                                  objects::ObjectStore& objects,
                                                  const txn::Snapshot& snapshot,
                                                  const std::stop_token& cancelled) {
  const Position position = snapshot.position();
  const Sha256Digest key = query::ListKey(
      {fmt::format("LFS files without pointers {} {} {}", snapshot.storage_id().value,
                   position.lsn.value, position.term.value)});
  query::ListingCache& cache = services.query_caches.listings;
  query::ListingCache::Window window = cache.Find(key, {});
  if (window == nullptr) {
    window = QUORATE_TRY(CollectCountWithoutPointers(objects, snapshot, cancelled));
    cache.Insert(key, window);
  }
  const std::string_view value = (*window)[0].value;
  return LfsFileCount{.files = ReadBigEndian64(value), .bytes = ReadBigEndian64(value.substr(8))};
}

}  // namespace quorate::service
