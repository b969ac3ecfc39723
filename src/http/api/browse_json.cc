#include "http/api/browse_json.h"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/percent.h"
#include "git/object/lfs_pointer.h"
#include "http/api/named_entry.h"
#include "query/browse/entry_targets.h"
#include "query/files/decoding.h"

namespace quorate::http {
namespace {

Status AddLinkDetails(query::Repo& repo, const git::ObjectId& top, const query::Entry& link,
                      Json& item) {
  item["target"] = query::DecodeName(QUORATE_TRY(query::ReadSymbolicLink(repo, link)));
  if (const auto target = QUORATE_TRY(query::FollowLinks(repo, top, link.path))) {
    SetName(item, "target_path", target->path);
    item["target_type"] = TypeOf(*target);
  }
  return Ok();
}

Status AddLfsDetails(query::Repo& repo, const query::Entry& file, Json& item) {
  if (QUORATE_TRY(repo.ReadInfo(file.id)).size < git::kLfsPointerBytesEnd) {
    const objects::SharedObject blob = QUORATE_TRY(repo.Read(file.id, git::ObjectType::kBlob));
    if (const auto pointer = git::ParseLfsPointer(blob.content)) {
      item["lfs"] = {{"oid", pointer->id.ToHex()}, {"size", pointer->size}};
    }
  }
  return Ok();
}

}  // namespace

Status ChargeJson(Browser& browser, const Json& json) {
  constexpr std::size_t kNodeBytes = 150;
  constexpr std::size_t kEscapeBytes = 10;
  std::size_t bytes = 0;
  for (std::vector<const Json*> open = {&json}; !open.empty(); bytes += kNodeBytes) {
    const Json& node = *open.back();
    open.pop_back();
    if (const auto* const text = node.get_ptr<const std::string*>()) {
      const auto escapes =
          std::ranges::count_if(*text, [](unsigned char c) { return c < ' ' || c > '~'; });
      bytes += 3 * text->size() + kEscapeBytes * static_cast<std::size_t>(escapes);
    } else if (node.is_structured()) {
      for (const Json& child : node) {
        open.push_back(&child);
      }
    }
  }
  return browser.ChargeAnswer(bytes);
}

Json PageAt(const Cursor& start, std::string_view path) {
  Json page = {{"commit", start.commit.ToHex()}};
  SetName(page, "path", path);
  return page;
}

std::string ModeText(std::uint32_t mode) {
  return fmt::format(FMT_COMPILE("{:06o}"), query::CanonicalMode(mode));
}

Result<Json> EntryJson(query::Repo& repo, const query::Entry& entry) {
  constexpr std::size_t kEntryMembers = 7;
  Json item = Json::object();
  item.get_ref<Json::object_t&>().reserve(
      kEntryMembers);  // An object that grows copies its values.
  item["name"] = entry.name();
  SetName(item, "path", entry.path);
  item["type"] = TypeOf(entry);
  item["mode"] = ModeText(entry.mode);
  item["id"] = entry.id.ToHex();
  item["size"] = entry.is_blob() ? Json(QUORATE_TRY(repo.ReadInfo(entry.id)).size) : Json();
  return item;
}

// Most paths need no escapes in JSON, and then no object is built.
Status AppendEntryJson(Browser& browser, const query::Entry& entry, std::string& text) {
  constexpr std::size_t kCopies = 3;  // The text grows, and is copied into the answer.
  const std::size_t before = text.size();
  const auto needs_escape = [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; };
  if (std::ranges::any_of(entry.path, needs_escape)) {
    text += QUORATE_TRY(EntryJson(browser.repo(), entry))
                .dump(-1, ' ', false, Json::error_handler_t::replace);
  } else {
    const std::string size =
        entry.is_blob() ? std::to_string(QUORATE_TRY(browser.repo().ReadInfo(entry.id)).size)
                        : "null";
    fmt::memory_buffer item;
    fmt::format_to(
        fmt::appender(item),
        FMT_COMPILE(
            R"({{"name":"{}","path":"{}","path_escaped":"{}","type":"{}","mode":"{}","id":"{}","size":{}}})"),
        entry.name(), entry.path, PercentEncode(entry.path, "/"), TypeOf(entry),
        ModeText(entry.mode), entry.id.ToHex(), size);
    text.append(item.data(), item.size());
  }
  return browser.ChargeAnswer(kCopies * (text.size() - before));
}

Status AddEntryDetails(query::Repo& repo, const git::ObjectId& commit, const query::Entry& entry,
                       Json& item) {
  const git::ObjectId top = QUORATE_TRY(repo.ReadLinks(commit)).tree;
  if (entry.is_submodule()) {
    item["url"] = OrNull(QUORATE_TRY(query::FindSubmoduleUrl(repo, top, entry.path)));
  }
  if (!entry.is_blob()) {
    return Ok();
  }
  return query::IsSymbolicLink(entry) ? AddLinkDetails(repo, top, entry, item)
                                      : AddLfsDetails(repo, entry, item);
}

}  // namespace quorate::http
