#include "cli/common/long_lists.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "base/percent.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

constexpr int kItemsOfPage = 5000;

Status ReadPages(ApiClient& client, std::string_view path, const char* list,
                 const ItemVisitor& visit, std::string_view filter = "") {
  for (std::uint64_t after = 0;;) {
    Json page = QUORATE_TRY(Ask(
        client, "GET", fmt::format("{}?after={}&limit={}{}", path, after, kItemsOfPage, filter)));
    for (const Json& item : page[list]) {
      visit(item);
    }
    const Json& next = page["next"];
    if (next.is_null()) {
      return Ok();
    }
    if (!next.is_number_unsigned() || next.get<std::uint64_t>() <= after) {
      return Error(Code::kInternal, "the server's pages do not advance");
    }
    after = next.get<std::uint64_t>();
  }
}

std::string IndentAsItem(const std::string& text) {
  return absl::StrReplaceAll("\n" + text, {{"\n", "\n    "}});
}

}  // namespace

Status ForEachPartition(ApiClient& client, const ItemVisitor& visit) {
  return ReadPages(client, "/api/v1/cluster", "partitions", visit);
}

Status ForEachRepository(ApiClient& client, const ItemVisitor& visit, const std::string& prefix) {
  std::multimap<std::string, std::string> by_name;  // A name may be reused between two pages.
  QUORATE_TRY(ReadPages(
      client, "/api/v1/repositories", "repositories",
      [&](const Json& item) {
        if (Text(item, "name").starts_with(prefix)) {  // A node of 0.4.0 ignores the parameter.
          by_name.emplace(Text(item, "name"), item.dump());
        }
      },
      prefix.empty() ? "" : "&prefix=" + PercentEncode(prefix)));
  for (const auto& [name, text] : by_name) {
    visit(Json::parse(text));
  }
  return Ok();
}

Status PrintJsonWithList(Json document, const std::string& list,
                         const std::function<Status(const ItemVisitor&)>& for_each) {
  document[list] = Json::array();
  const std::string frame = EscapeControlsInJson(document.dump(2));
  const std::string opening = fmt::format("\n  \"{}\": [", list);
  const std::size_t inside = frame.find(opening) + opening.size();
  std::string before_item = frame.substr(0, inside);
  QUORATE_TRY(for_each([&before_item](const Json& item) {
    fmt::print("{}{}", std::exchange(before_item, ","),
               IndentAsItem(EscapeControlsInJson(item.dump(2))));
  }));
  fmt::print("{}\n", before_item == "," ? "\n  " + frame.substr(inside) : frame);
  return Ok();
}

}  // namespace quorate::cli
