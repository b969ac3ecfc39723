#include "http/api/merge_preview.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/field_error.h"
#include "git/object/parsed_object.h"
#include "http/api/browse_json.h"
#include "query/files/blob.h"
#include "query/files/decoding.h"
#include "query/files/tree.h"
#include "query/history/ancestry.h"
#include "query/write/merge.h"
#include "service/write/draft.h"

namespace quorate::http {
namespace {

// Returns null unless the merge has left a small file in UTF-8. A client could not send a converted text back.
Result<Json> MarkedTextJson(query::Repo& repo, const git::ObjectId& tree, const std::string& path) {
  constexpr std::uint64_t kTextBytesMax = 1 << 20;
  const std::optional<query::Entry> entry = QUORATE_TRY(query::FindEntry(repo, tree, path));
  if (!entry || !entry->is_blob() || QUORATE_TRY(repo.ReadInfo(entry->id)).size > kTextBytesMax) {
    return Json();
  }
  const objects::SharedObject blob = QUORATE_TRY(repo.Read(entry->id, git::ObjectType::kBlob));
  return query::IsUtf8(blob.content) && !query::LooksBinary(blob.content) ? Json(blob.content)
                                                                          : Json();
}

// `sides` are those of one path.
Result<Json> ConflictJson(query::Repo& repo, const git::ObjectId& tree,
                          std::span<const query::ConflictSide> sides) {
  using Stage = query::ConflictSide::Stage;
  Json conflict;
  SetName(conflict, "path", sides.front().path);
  conflict.update({{"ancestor", nullptr}, {"ours", nullptr}, {"theirs", nullptr}});
  for (const query::ConflictSide& side : sides) {
    conflict[side.stage == Stage::kBase   ? "ancestor"
             : side.stage == Stage::kOurs ? "ours"
                                          : "theirs"] = {{"mode", ModeText(side.mode)},
                                                         {"id", side.id.ToHex()}};
  }
  conflict["text"] = QUORATE_TRY(MarkedTextJson(repo, tree, sides.front().path));
  return conflict;
}

// Adds one page of the conflicts. `repo` has the objects of the merge.
Status AddConflictsPage(Browser& browser, query::Repo& repo, const query::Merged& merged,
                        Cursor cursor, std::uint64_t limit, Json& page) {
  const auto have_same_path = [](const query::ConflictSide& one, const query::ConflictSide& other) {
    return one.path == other.path;
  };
  Json conflicts = Json::array();
  std::uint64_t count = 0;
  std::size_t bytes = 0;
  for (const auto sides : merged.conflicts | std::views::chunk_by(have_same_path)) {
    QUORATE_TRY(repo.Step());
    if (++count > cursor.offset && conflicts.size() < limit && bytes < kBrowsedBytesMax) {
      const Json& conflict =
          conflicts.emplace_back(QUORATE_TRY(ConflictJson(repo, merged.tree, sides)));
      const auto* const text = conflict["text"].get_ptr<const std::string*>();
      bytes += text != nullptr ? text->size() : 0;
      QUORATE_TRY(ChargeJson(browser, conflict));
    }
  }
  cursor.offset += conflicts.size();
  page["conflict_count"] = count;
  page["conflicts"] = std::move(conflicts);
  page["next"] = cursor.offset < count ? Json(cursor.ToText()) : Json();
  return Ok();
}

}  // namespace

Status ShowMergePreview(Browser& browser) {
  const std::uint64_t limit =
      QUORATE_TRY(AboutField("limit", browser.request().QueryNumber("limit", 100, 1, 1000)));
  const Cursor start = QUORATE_TRY(browser.Start());
  if (!start.base) {
    return FieldError("base", R"("base" is missing; it names the branch that would get the merge)");
  }
  const git::ObjectId ours = *start.base;
  const std::vector<git::ObjectId> common =
      QUORATE_TRY(query::FindMergeBases(browser.repo(), ours, {start.commit}));
  if (common.empty()) {
    return FieldError("rev", "the two revisions have no common history");
  }
  // No transaction takes the objects of this draft.
  service::Draft draft(browser.worker(), browser.request().context, browser.request().repository);
  QUORATE_TRY(draft.Refresh(&browser.snapshot()));
  const query::Merged merged = QUORATE_TRY(
      query::MergeCommits(draft.repo(), ours, start.commit, query::MergeAttributes::kOfOurs));
  Json page = {{"commit", start.commit.ToHex()},
               {"base", ours.ToHex()},
               {"merge_base", common.front().ToHex()},
               {"result", common.front() == start.commit ? "up_to_date"
                          : common.front() == ours       ? "fast_forward"
                          : merged.is_clean              ? "clean"
                                                         : "conflicts"},
               {"tree", merged.is_clean ? Json(merged.tree.ToHex()) : Json()}};
  QUORATE_TRY(AddConflictsPage(browser, draft.repo(), merged, start, limit, page));
  browser.Answer(std::move(page));
  return Ok();
}

}  // namespace quorate::http
