// Answers that are patched from the history, and the views that depend on them.
#include "service/fetch/ref_answers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/prng.h"
#include "git/protocol/pkt_line.h"
#include "service/commands/configure.h"
#include "service/fetch/fetch_views.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

class RefAnswersTest : public ServiceTest {
 protected:
  using Changes = std::map<std::string, std::optional<txn::RefValue>>;

  static txn::RefValue Value(std::uint64_t number, bool annotated = false) {
    const git::ObjectId id =
        git::IdOf(git::ObjectFormat::kSha1, git::ObjectType::kBlob, std::to_string(number));
    return {.id = id, .peeled = annotated ? std::optional(id) : std::nullopt, .symref = ""};
  }
  void Change(const Changes& changes) {
    txn::Transaction transaction = repository_->transactions().Begin({}).value();
    for (const auto& change : changes) {
      ASSERT_TRUE(transaction.StageRef({.repository = repository_->id(),
                                        .name = change.first,
                                        .expected = {},
                                        .value = change.second}));
      refs_[change.first] = change.second;
    }
    const auto commit = [&](Callback<Result<txn::CommitOutcome>> done) {
      repository_->transactions().Commit(std::move(transaction), std::move(done));
    };
    ASSERT_TRUE(Run(net::AwaitCallback<Result<txn::CommitOutcome>>(commit)));
  }
  void Set(const std::string& name, std::vector<std::string> values) {
    ASSERT_TRUE(Configure(services(), ann_, *repository_,
                          {{.name = name, .values = std::move(values), .expected = {}}}));
  }
  RepositoryView Now() {
    return ViewOf(*repository_, Run(TakeSnapshot(repository_->transactions())).value()).value();
  }

  // "<id> <name>" of each line that has a reference below refs/.
  static std::vector<std::string> Lines(ListingReader reader) {
    std::string text;
    while (!reader.done()) {
      text += reader.Next();
    }
    EXPECT_EQ(text.size(), reader.size());
    std::vector<std::string> lines;
    for (std::string_view rest = text; !rest.empty();) {
      const std::string_view line = git::TakePacket(rest).value()->payload;
      if (line.find(" refs/") == 40) {
        lines.emplace_back(line.substr(0, line.find_first_of(std::string_view("\0\n", 2))));
      }
    }
    return lines;
  }
  std::vector<std::string> Expected(const std::vector<std::string>& prefixes,
                                    const git::HiddenRefs& hidden) {
    std::vector<std::string> lines;
    for (const auto& ref : refs_) {
      const std::string& name = ref.first;
      std::optional<txn::RefValue> value = ref.second;
      if (value && !value->symref.empty()) {
        value = refs_.contains(value->symref) ? refs_.at(value->symref) : std::nullopt;
      }
      if (value && !hidden.Hides(name) &&
          std::ranges::any_of(
              prefixes, [&name](const std::string& prefix) { return name.starts_with(prefix); })) {
        lines.push_back(value->id.ToHex() + " " + name);
      }
    }
    return lines;
  }
  RefCache::Answer ForPushes(const RepositoryView& view) {
    return RenderAdvertisement(services(), *repository_, view, git::Service::kReceivePack,
                               git::ProtocolVersion::kV0)
        .value();
  }
  std::string ViewFor(const std::vector<std::string>& lines) {
    std::string request;
    std::ranges::for_each(
        lines, [&request](const std::string& line) { git::AppendPacket(request, line); });
    const ViewScope scope = ChooseViewScope(services(), *repository_, Now(), request).value();
    return RenderView(services(), *repository_, Now(), scope).value()->path();
  }

  Changes refs_;
};

TEST_F(RefAnswersTest, PatchedAnswersEqualTheReferences) {
  Prng prng(7);
  const std::vector<std::string> folders = {"refs/heads/a", "refs/heads/b/", "refs/keep/",
                                            "refs/keep/shown/", "refs/tags/v"};
  const auto any_name = [&] {
    const std::string number = std::to_string(prng.Next() % 150);
    return folders[prng.Next() % folders.size()] + number;
  };
  const git::LsRefsRequest request{.prefixes = {"refs/heads/a1", "refs/heads/b/", "refs/keep/"}};
  git::HiddenRefs hidden;
  for (int round = 0; round < 300 && !HasFailure(); ++round) {
    Changes changes;
    const bool shrinks = round / 50 % 2 == 1;
    for (std::uint64_t count = 1 + prng.Next() % (round % 7 == 0 ? 400 : 6); count > 0; --count) {
      changes[any_name()] =
          prng.Next() % 10 < (shrinks ? 9U : 1U) ? std::nullopt : std::optional(Value(prng.Next()));
    }
    if (round % 20 == 0) {
      changes["refs/heads/b/link"] = txn::RefValue{.id = {}, .peeled = {}, .symref = any_name()};
    }
    const RepositoryView before = Now();
    const std::vector<std::string> expected_before = Expected({""}, hidden);
    Change(changes);
    if (round == 120) {
      Set("transfer.hiderefs", {"refs/keep", "!refs/keep/shown"});
      hidden.Add("refs/keep");
      hidden.Add("!refs/keep/shown");
    }
    if (prng.Next() % 3 > 0) {
      EXPECT_EQ(Lines({ForPushes(Now()), false}), Expected({""}, hidden)) << round;
      EXPECT_EQ(Lines(Run(ReadLsRefs(services(), *repository_, request)).value()),
                Expected(request.prefixes, hidden))
          << round;
      EXPECT_EQ(Lines({ForPushes(before), false}), expected_before) << round;
    }
  }
}

TEST_F(RefAnswersTest, AChangeRendersOnlyItsSection) {
  Changes many;
  for (std::uint64_t i = 1000; i < 3000; ++i) {
    many["refs/heads/" + std::to_string(i)] = Value(i);
  }
  Change(many);
  const RefCache::Answer before = ForPushes(Now());
  const std::set shared(before->parts().begin(), before->parts().end());

  Change({{"refs/heads/2000", Value(1)}});

  const RefCache::Answer after = ForPushes(Now());
  EXPECT_GT(after->parts().size(), 20U);
  EXPECT_EQ(std::ranges::count_if(after->parts(),
                                  [&shared](const auto& part) { return !shared.contains(part); }),
            1);
}

TEST_F(RefAnswersTest, AViewOutlivesTheChangesThatItsFetchCannotSee) {
  const git::SmallPush first = Commit("first");
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/main", first)), "ok");
  Set("transfer.hiderefs", {"refs/keep"});
  const std::string want = "want " + first.commit.ToHex();
  const std::vector<std::vector<std::string>> requests = {
      {want + " deepen-since deepen-not agent=x"},
      {want, "deepen-relative"},
      {want, "deepen-not v1"},
      {"want " + Value(9).id.ToHex()}};
  // One letter for each request: whether it has the Same view after the change, or a New one.
  const auto effect_of = [&](const std::function<void()>& change) {
    std::vector<std::string> before(requests.size());
    std::ranges::transform(requests, before.begin(),
                           [this](const auto& lines) { return ViewFor(lines); });
    change();
    std::string effect;
    for (std::size_t i = 0; i < requests.size(); ++i) {
      effect += ViewFor(requests[i]) == before[i] ? 'S' : 'N';
    }
    return effect;
  };

  EXPECT_EQ(effect_of([&] { Change({{"refs/keep/a", Value(1)}}); }), "SSNN");
  EXPECT_EQ(effect_of([&] { Change({{"refs/heads/other", Value(2)}}); }), "SNNN");
  EXPECT_EQ(effect_of([&] { Change({{"refs/tags/light", Value(3)}}); }), "SNNN");
  EXPECT_EQ(effect_of([&] { Change({{"refs/tags/annotated", Value(4, true)}}); }), "NNNN");
  EXPECT_EQ(effect_of([&] { Set("uploadpack.allowtipsha1inwant", {"false"}); }), "NNNN");
  EXPECT_EQ(effect_of([&] { Change({{"refs/keep/a", Value(5)}}); }), "NNNN");
}

}  // namespace
}  // namespace quorate::service
