#include "query/history/ref_list.h"

#include <fmt/format.h>
#include <string.h>
#include <strings.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "query/common/glob.h"
#include "query/common/listing.h"
#include "query/history/ancestry.h"
#include "query/history/object_text.h"

namespace quorate::query {
namespace {

using Key = RefOrder::Key;

bool MatchesAny(const std::vector<std::string>& patterns, std::string_view name, bool ignore_case) {
  return std::ranges::any_of(patterns, [&](std::string_view pattern) {
    const bool is_prefix =
        !pattern.empty() && name.starts_with(pattern) &&
        (name.size() == pattern.size() || pattern.ends_with('/') || name[pattern.size()] == '/');
    return is_prefix || MatchesGlob(pattern, name, {.ignore_case = ignore_case});
  });
}

// In order, and none begins with another.
std::vector<std::string_view> PrefixesOf(const RefQuery& query) {
  std::set<std::string_view> all;
  for (const std::string& pattern : query.patterns) {
    all.insert(query.ignore_case ? "" : LiteralPrefix(pattern));
  }
  std::vector<std::string_view> prefixes;
  for (const std::string_view prefix : all) {
    if (prefixes.empty() || !prefix.starts_with(prefixes.back())) {
      prefixes.push_back(prefix);
    }
  }
  return prefixes.empty() ? std::vector<std::string_view>{""} : prefixes;
}

Result<bool> PointsAtAny(Repo& repo, const Ref& ref, const std::vector<ObjectId>& ids) {
  for (ObjectId id = ref.id;; id = QUORATE_TRY(repo.TargetOf(id))) {
    if (std::ranges::count(ids, id) > 0) {
      return true;
    }
    if (id == ref.peeled.value_or(id)) {
      return false;
    }
  }
}

// Visits the references that pass all filters, in the order of their names and from `first` on.
Status Select(Repo& repo, const RefQuery& query, std::string_view first, const Visit<Ref>& visit) {
  Reachability descendants(repo, query.contains.value_or(ObjectId()));
  Reachability ancestors(repo, query.merged_into.value_or(ObjectId()));
  const auto passes = [&](const Ref& ref) -> Result<bool> {
    QUORATE_TRY(repo.Step());
    if ((!query.patterns.empty() && !MatchesAny(query.patterns, ref.name, query.ignore_case)) ||
        MatchesAny(query.excluded, ref.name, query.ignore_case) ||
        (!query.points_at.empty() && !QUORATE_TRY(PointsAtAny(repo, ref, query.points_at)))) {
      return false;
    }
    if (!query.contains && !query.merged_into) {
      return true;
    }
    const std::optional<ObjectId> commit =
        QUORATE_TRY(repo.Peel(ref.peeled.value_or(ref.id), ObjectType::kCommit));
    return commit && (!query.contains || QUORATE_TRY(descendants.IsDescendant(*commit))) &&
           (!query.merged_into || QUORATE_TRY(ancestors.IsAncestor(*commit)));
  };
  for (const std::string_view prefix : PrefixesOf(query)) {
    QUORATE_TRY(repo.host().ForEachRef(prefix, first, [&](const Ref& ref) -> Status {
      return QUORATE_TRY(passes(ref)) ? visit(ref) : Ok();
    }));
  }
  return Ok();
}

// 0 if the object has no such date.
Result<std::int64_t> DateOf(Repo& repo, const Ref& ref, Key key) {
  std::optional<Person> person;
  if (ref.peeled && (key == Key::kCreatorDate || key == Key::kTaggerDate)) {
    person = QUORATE_TRY(ReadTag(repo, ref.id, nullptr)).tagger;
  } else if (!ref.peeled && key != Key::kTaggerDate &&
             QUORATE_TRY(repo.ReadInfo(ref.id)).type == ObjectType::kCommit) {
    CommitText commit = QUORATE_TRY(ReadCommit(repo, ref.id, nullptr));
    person = std::move(key == Key::kAuthorDate ? commit.author : commit.committer);
  }
  const std::int64_t date = person ? person->date.value_or(0) : 0;
  return date == std::numeric_limits<std::int64_t>::max() ? 0 : date;
}

struct Dated {
  Ref ref;
  std::int64_t date;
};

int CompareNames(const Dated& a, const Dated& b, bool ignore_case) {
  return ignore_case ? strcasecmp(a.ref.name.c_str(), b.ref.name.c_str())
                     : a.ref.name.compare(b.ref.name);
}

int CompareKeys(const Dated& a, const Dated& b, const RefQuery& query) {
  switch (query.order.key) {
    case Key::kName:
      return CompareNames(a, b, query.ignore_case);
    case Key::kVersion:
      return strverscmp(a.ref.name.c_str(), b.ref.name.c_str());
    case Key::kId:
      return a.ref.id.raw().compare(b.ref.id.raw());
    default:
      return a.date < b.date ? -1 : a.date > b.date ? 1 : 0;
  }
}

Status SelectSorted(Repo& repo, const RefQuery& query, const Visit<Ref>& visit) {
  std::vector<Dated> all;
  GrowingCharge charge;
  QUORATE_TRY(Select(repo, query, "", [&](const Ref& ref) -> Status {
    const std::int64_t date =
        query.order.key >= Key::kCreatorDate ? QUORATE_TRY(DateOf(repo, ref, query.order.key)) : 0;
    all.push_back({ref, date});
    return charge.Add(repo, 2 * sizeof(Dated) + ref.name.size());
  }));
  std::ranges::stable_sort(all, [&query](const Dated& a, const Dated& b) {
    const int order = CompareKeys(a, b, query);
    return order != 0 ? (order < 0) != query.order.descending
                      : CompareNames(a, b, query.ignore_case) < 0;
  });
  for (const Dated& one : all) {
    QUORATE_TRY(visit(one.ref));
  }
  return Ok();
}

// The same for a later page, from `query.after` on.
Status ResumeSorted(Repo& repo, const RefQuery& query, const Visit<Ref>& visit) {
  const std::optional<std::string> snapshot = QUORATE_TRY(repo.host().SnapshotKey());
  if (!snapshot) {
    return SelectSorted(repo, query, visit);
  }
  std::vector<std::string> key = {
      "references",
      *snapshot,
      ListKey(query.patterns).ToHex(),
      ListKey(query.excluded).ToHex(),
      fmt::format("{} {} {}", query.ignore_case, static_cast<int>(query.order.key),
                  query.order.descending),
      query.contains ? query.contains->ToHex() : "",
      query.merged_into ? query.merged_into->ToHex() : ""};
  for (const ObjectId& id : query.points_at) {
    key.push_back(id.ToHex());
  }
  const auto produce = [&](ListWriter& writer) {
    return SelectSorted(repo, query, [&writer](const Ref& ref) {
      return writer.Add(
          {ref.name, std::string(ref.id.raw()).append(ref.peeled ? ref.peeled->raw() : "")});
    });
  };
  return ReadListing(
      repo, {key, ReadAhead::kAll, produce}, {{.name = query.after}}, [&](ListItem item) {
        Ref ref{.name = std::string(item.name), .id = TakeListedId(repo, item.value)};
        ref.peeled = ObjectId::FromRaw(repo.format(), item.value);
        return visit(ref);
      });
}

}  // namespace

std::optional<RefOrder> RefOrder::Parse(std::string_view text) {
  static constexpr std::array<std::pair<std::string_view, Key>, 8> kKeys = {
      {{"refname", Key::kName},
       {"version:refname", Key::kVersion},
       {"v:refname", Key::kVersion},
       {"objectname", Key::kId},
       {"creatordate", Key::kCreatorDate},
       {"authordate", Key::kAuthorDate},
       {"committerdate", Key::kCommitterDate},
       {"taggerdate", Key::kTaggerDate}}};
  const bool descending = git::TakePrefix(text, "-");
  for (const auto& [name, key] : kKeys) {
    if (name == text) {
      return RefOrder{key, descending};
    }
  }
  return std::nullopt;
}

Status ListRefs(Repo& repo, const RefQuery& query, const Visit<Ref>& visit) {
  const bool is_stored_order =
      query.order.key == Key::kName && !query.order.descending && !query.ignore_case;
  bool begun = query.after.empty();
  const Visit<Ref> from_token = [&](const Ref& ref) -> Status {
    if (begun) {
      return visit(ref);
    }
    begun = ref.name == query.after;
    return begun || !is_stored_order ? Ok() : UnknownRevision(query.after);
  };
  QUORATE_TRY(is_stored_order ? Select(repo, query, query.after, from_token)
              : begun         ? SelectSorted(repo, query, from_token)
                              : ResumeSorted(repo, query, from_token));
  return begun ? Ok() : UnknownRevision(query.after);
}

}  // namespace quorate::query
