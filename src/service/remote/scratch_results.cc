#include "service/remote/scratch_results.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "service/push/push_validator.h"

namespace quorate::service {

RefWalk WalkRefsOf(query::Repo& repo) {
  return [&repo](std::string_view first, const query::Visit<query::Ref>& visit) {
    return repo.host().ForEachRef("refs/", first, visit);
  };
}

Result<RefWalk> CopyRefsOf(query::Repo& repo) {
  std::vector<query::Ref> all;
  QUORATE_TRY(repo.host().ForEachRef("refs/", "", [&](const query::Ref& ref) {
    all.push_back(ref);
    return repo.Step();
  }));
  return RefWalk([refs = std::move(all)](std::string_view first,
                                         const query::Visit<query::Ref>& visit) -> Status {
    const auto is_earlier = [first](const query::Ref& one) { return one.name < first; };
    for (auto ref = std::partition_point(refs.begin(), refs.end(), is_earlier); ref != refs.end();
         ++ref) {
      QUORATE_TRY(visit(*ref));
    }
    return Ok();
  });
}

Result<ScratchResults> ScratchResults::Find(ScratchRepository& scratch, std::string_view name,
                                            git::ObjectFormat format, RefWalk before) {
  ScratchResults results(scratch, name, format, std::move(before));
  QUORATE_TRY(scratch.Run(
      {.repository = name, .arguments = {"for-each-ref", "--format=%(objectname) %(refname)"}},
      query::RecordSplitter('\n',
                            [&results](std::string_view line) { return results.OnRef(line); })));
  QUORATE_TRY(results.DeleteUpTo(std::nullopt));
  std::stable_partition(results.moves_.begin(), results.moves_.end(),
                        [](const RefMove& move) { return move.value.IsZero(); });
  return results;
}

// Both sides list their references in the order of names.
Status ScratchResults::OnRef(std::string_view line) {
  const std::optional<git::ObjectId> id =
      git::ObjectId::FromHex(zero_.format(), TakeLine(line, ' '));
  if (!id || line <= compared_) {
    return Error(Code::kInternal, "git for-each-ref wrote an unexpected line");
  }
  const git::ObjectId old_value = QUORATE_TRY(DeleteUpTo(line));
  compared_ = line;
  return AddMove(line, old_value, *id);
}

// Deletes the old references between the last name and `name`, or the end. Returns the old value of `name`.
Result<git::ObjectId> ScratchResults::DeleteUpTo(std::optional<std::string_view> name) {
  git::ObjectId old_value = zero_;
  const auto visit = [&](const query::Ref& ref) -> Status {
    if (name && ref.name >= *name) {
      old_value = ref.name == *name ? ref.id : zero_;
      return query::Enough();
    }
    return ref.name == compared_ ? Ok() : AddMove(ref.name, ref.id, zero_);
  };
  QUORATE_TRY(before_ != nullptr ? query::UntilEnough(before_(compared_, visit)) : Ok());
  return old_value;
}

Status ScratchResults::AddMove(std::string_view name, const git::ObjectId& old_value,
                               const git::ObjectId& value) {
  constexpr std::size_t kMovesMax = 1'000'000;
  if (old_value != value && !name.starts_with(kReservedRefPrefix)) {
    moves_.push_back({.name = std::string(name), .value = value, .expected = old_value});
  }
  return moves_.size() > kMovesMax
             ? Error(Code::kResourceExhausted, "over a million references would change")
             : scratch_.worker().Pace();
}

Status ScratchResults::FeedTips(bool excludes_old, const query::Sink& input) const {
  for (const RefMove& move : moves_) {
    QUORATE_TRY(move.value.IsZero() ? Ok() : input(move.value.ToHex() + "\n"));
  }
  if (!excludes_old || before_ == nullptr) {
    return Ok();
  }
  return before_("",
                 [&input](const query::Ref& ref) { return input("^" + ref.id.ToHex() + "\n"); });
}

Status ScratchResults::SendPack(const query::Sink& pack) const {
  if (!has_new_values()) {
    return Ok();
  }
  return scratch_.Run(
      {.repository = name_,
       .arguments = {"pack-objects", "--revs", "--delta-base-offset", "--quiet", "--stdout"},
       .feed = [this](const query::Sink& input) { return FeedTips(/*excludes_old=*/true, input); }},
      pack);
}

}  // namespace quorate::service
