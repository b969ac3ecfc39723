#include "http/common/request.h"

#include <fmt/format.h>

#include <algorithm>

#include "access/mirrors.h"
#include "base/bytes.h"
#include "http/transport/uri.h"
#include "service/repository_settings.h"

namespace quorate::http {

bool Request::IsMirror() const {
  const access::AccessTable& table = node().access();
  if (!table.has_mirrors()) {
    return false;
  }
  const access::AccessTable::SharedMirrors mirrors = table.MirrorsOf(name);
  return !std::ranges::all_of(*mirrors, &access::Mirror::pushes);
}

Result<git::HiddenRefs> Request::HiddenRefsIn(const service::RepositoryView& read) const {
  if (Allows(service::Action::kSeeHiddenRefs, name)) {
    return git::HiddenRefs();
  }
  const git::SharedSettings settings =
      QUORATE_TRY(service::ReadSettings(read.snapshot, read.info.id));
  return settings->hidden_from_fetches;
}

Result<std::uint64_t> Request::QueryNumber(std::string_view key, std::uint64_t fallback,
                                           std::uint64_t min, std::uint64_t max) const {
  const std::optional<std::string> text = FindQueryValue(query, key);
  const std::optional<std::uint64_t> number = text ? ParseNumber(*text) : fallback;
  if (text && (!number || *number < min || *number > max)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} must be between {} and {}", key, min, max));
  }
  return *number;
}

Result<bool> Request::QueryFlag(std::string_view key, bool fallback) const {
  const std::string value = FindQueryValue(query, key).value_or("");
  if (!value.empty() && value != "true" && value != "false") {
    return Error(
        Code::kInvalidArgument,
        fmt::format("the parameter '{}' is true or false, not '{}'", key, Printable(value)));
  }
  return value.empty() ? fallback : value == "true";
}

Result<std::optional<PageQuery>> Request::QueryPage() const {
  constexpr std::uint64_t kDefaultLimit = 1000;
  constexpr std::uint64_t kLimitMax = 10'000;
  if (!FindQueryValue(query, "after") && !FindQueryValue(query, "limit")) {
    return std::optional<PageQuery>();
  }
  const PartitionId after{QUORATE_TRY(QueryNumber("after", 0, 0, UINT64_MAX))};
  const std::size_t limit = QUORATE_TRY(QueryNumber("limit", kDefaultLimit, 1, kLimitMax));
  return std::optional(PageQuery{.after = after, .limit = limit});
}

}  // namespace quorate::http
