// Rules that protect references: who may push to them, force them and delete them.
//
//   [protect "refs/heads/release/*"]
//     push = release       a user, a group, `writers` (everyone who may push) or `nobody`
//     force = nobody
//
// Names can be given to others later. A rule therefore also keeps when its users and groups were created, as one more
// value: "created:" and the times in the order of the names, with 0 for a name that stands for itself.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::git {

inline constexpr std::string_view kProtectSection = "protect.";
inline constexpr std::string_view kSignersRule = "pushrule.signers";

struct RefProtection {
  // A user or a group.
  struct Holder {
    std::string name;
    std::int64_t created_unix_micros = 0;  // 0: unknown. Then everyone who has the name counts.

    friend bool operator==(const Holder&, const Holder&) = default;
  };
  using Holders = std::vector<Holder>;

  std::string pattern;  // "*" stands for any text, also with slashes.
  Holders push = {{.name = "writers"}};
  Holders force{};   // Nobody.
  Holders remove{};  // Nobody.

  bool Matches(std::string_view ref) const;
};

// `name` is a canonical one that begins with kProtectSection. kInvalidArgument: it has no pattern of
// references, or another variable than push, force and delete.
Status CheckProtectionName(std::string_view name);
// Reads one variable. The caller has checked it.
void ReadProtection(std::string_view name, const std::vector<std::string>& values,
                    std::vector<RefProtection>& protections);

// Whether the values of the variable are users and groups.
bool NamesHolders(std::string_view variable);
// The values of a variable, as they are stored.
RefProtection::Holders ParseHolders(const std::vector<std::string>& values);
// kInvalidArgument: they are too many for one variable.
Result<std::vector<std::string>> FormatHolders(const RefProtection::Holders& holders);
// What people see of the values of any variable: without the times.
std::vector<std::string> ValuesForPeople(std::string_view name, std::vector<std::string> values);
// Whether the name is not a user's and no group's, but has a meaning in every rule.
bool IsKeyword(std::string_view holder);

// What a push does with a reference.
struct RefAct {
  std::string_view ref;
  bool deletes = false;
  std::function<Result<bool>()> forces;  // Whether it drops commits. Called only if it matters.
};
// Returns why the rules forbid it, for the report; empty: they do not. `is_among` says whether the one who
// pushes is one of these users and groups. Fails as `forces`.
Result<std::string> ValidateProtection(
    const std::vector<RefProtection>& protections, const RefAct& act,
    const std::function<bool(const RefProtection::Holders&)>& is_among);

}  // namespace quorate::git
