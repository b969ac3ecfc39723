#include "git/rules/ref_protection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fnmatch.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/bytes.h"
#include "git/config/repository_config.h"

namespace quorate::git {
namespace {

constexpr std::string_view kWriters = "writers";
constexpr std::string_view kNobody = "nobody";
constexpr std::string_view kCreated = "created:";

struct ProtectionName {
  std::string_view pattern;
  std::string_view what;
};

// "protect.refs/heads/main.push". The pattern may contain dots.
ProtectionName Split(std::string_view name) {
  name.remove_prefix(kProtectSection.size());
  const std::size_t dot = name.rfind('.');
  return dot == std::string_view::npos
             ? ProtectionName{.pattern = {}, .what = name}
             : ProtectionName{.pattern = name.substr(0, dot), .what = name.substr(dot + 1)};
}

// "created:1766218549123456,0"; nothing: the value is something else.
std::optional<std::vector<std::int64_t>> ParseTimes(std::string_view value) {
  if (!value.starts_with(kCreated)) {
    return std::nullopt;
  }
  value.remove_prefix(kCreated.size());
  std::vector<std::int64_t> times;
  for (;;) {
    const char* const end = value.data() + value.size();
    const auto read = std::from_chars(value.data(), end, times.emplace_back());
    if (read.ec != std::errc() || (read.ptr != end && *read.ptr != ',')) {
      return std::nullopt;
    }
    if (read.ptr == end) {
      return times;
    }
    value.remove_prefix(static_cast<std::size_t>(read.ptr - value.data()) + 1);
  }
}

std::string ProtectionRefusal(std::string_view deed, const RefProtection::Holders& holders) {
  std::vector<std::string_view> names;
  for (const RefProtection::Holder& holder : holders) {
    if (holder.name != kNobody) {
      names.push_back(holder.name);
    }
  }
  return names.empty() ? fmt::format("protected: nobody may {}", deed)
                       : fmt::format("protected: only {} may {}", fmt::join(names, ", "), deed);
}

}  // namespace

bool RefProtection::Matches(std::string_view ref) const {
  return ::fnmatch(pattern.c_str(), std::string(ref).c_str(), 0) == 0;
}

Status CheckProtectionName(std::string_view name) {
  const ProtectionName split = Split(name);
  if (!split.pattern.starts_with("refs/")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} names no references; a name is protect.refs/heads/main.push",
                             Printable(name)));
  }
  if (split.what != "push" && split.what != "force" && split.what != "delete") {
    return Error(
        Code::kInvalidArgument,
        fmt::format("{} cannot be set: there are push, force and delete", Printable(name)));
  }
  return Ok();
}

void ReadProtection(std::string_view name, const std::vector<std::string>& values,
                    std::vector<RefProtection>& protections) {
  const ProtectionName split = Split(name);
  auto rule = std::ranges::find(protections, split.pattern, &RefProtection::pattern);
  if (rule == protections.end()) {
    rule = protections.insert(rule, RefProtection{.pattern = std::string(split.pattern)});
  }
  (split.what == "push"    ? rule->push
   : split.what == "force" ? rule->force
                           : rule->remove) = ParseHolders(values);
}

bool NamesHolders(std::string_view variable) {
  return variable.starts_with(kProtectSection) || variable == kSignersRule;
}

RefProtection::Holders ParseHolders(const std::vector<std::string>& values) {
  const auto times = values.empty() ? std::nullopt : ParseTimes(values.back());
  RefProtection::Holders holders;
  for (const std::string& name : values) {
    holders.push_back({.name = name});
  }
  if (times && times->size() + 1 == values.size()) {
    holders.pop_back();
    for (std::size_t i = 0; i < holders.size(); ++i) {
      holders[i].created_unix_micros = (*times)[i];
    }
  }
  return holders;
}

Result<std::vector<std::string>> FormatHolders(const RefProtection::Holders& holders) {
  std::vector<std::string> values;
  std::vector<std::int64_t> times;
  for (const RefProtection::Holder& holder : holders) {
    values.push_back(holder.name);
    times.push_back(holder.created_unix_micros);
  }
  if (std::ranges::count(times, 0) != std::ssize(times)) {
    values.push_back(fmt::format("{}{}", kCreated, fmt::join(times, ",")));
    if (values.size() > kConfigValuesMax || values.back().size() > kConfigValueBytesMax) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{} names are too many for a rule: name a group", holders.size()));
    }
  }
  return values;
}

std::vector<std::string> ValuesForPeople(std::string_view name, std::vector<std::string> values) {
  if (NamesHolders(name) && ParseHolders(values).size() < values.size()) {
    values.pop_back();
  }
  return values;
}

bool IsKeyword(std::string_view holder) {
  return holder == kWriters || holder == kNobody;
}

Result<std::string> ValidateProtection(
    const std::vector<RefProtection>& protections, const RefAct& act,
    const std::function<bool(const RefProtection::Holders&)>& is_among) {
  const auto may = [&is_among](RefProtection::Holders holders) {
    // A stored user may have this name, although a new one cannot.
    std::erase_if(holders, [](const auto& holder) { return holder.name == kNobody; });
    return std::ranges::contains(holders, kWriters, &RefProtection::Holder::name) ||
           is_among(holders);
  };
  for (const RefProtection& rule : protections) {
    if (!rule.Matches(act.ref)) {
      continue;
    }
    if (act.deletes && !may(rule.remove)) {
      return ProtectionRefusal("delete it", rule.remove);
    }
    if (!act.deletes && !may(rule.push)) {
      return ProtectionRefusal("push", rule.push);
    }
    if (!act.deletes && !may(rule.force) && QUORATE_TRY(act.forces())) {
      return ProtectionRefusal("force it", rule.force);
    }
  }
  return std::string();
}

}  // namespace quorate::git
