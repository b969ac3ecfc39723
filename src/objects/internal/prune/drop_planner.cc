#include "objects/internal/prune/drop_planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "env/posix/hard_link.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/files/drop_watch.h"
#include "objects/internal/files/pack_files.h"
#include "objects/internal/prune/fork_plan.h"
#include "objects/internal/prune/links.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_names.h"
#include "objects/pack_selection.h"

namespace quorate::objects::internal {
namespace {

std::vector<std::string> IndexesOf(const StoreContext& context,
                                   const std::vector<PackFile>& packs) {
  std::vector<std::string> indexes;
  indexes.reserve(packs.size());
  for (const PackFile& pack : packs) {
    indexes.push_back(context.packs() + "/" + pack.name + ".idx");
  }
  return indexes;
}

// A folder for git that is removed with it.
class Scratch {
 public:
  explicit Scratch(StoreContext& context)
      : files_(context.files),
        path_(fmt::format("{}/upkeep-{:x}", context.incoming(), context.random.Next())) {}
  ~Scratch() { static_cast<void>(files_.RemoveAll(path_)); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  const std::string& path() const { return path_; }

 private:
  env::FileSystem& files_;
  const std::string path_;
};

using Number = std::uint32_t;            // Of an object in a NameSet.
using Link = std::pair<Number, Number>;  // To, from.
constexpr std::size_t kLinksMax = 100'000'000;

class Plan final : public DropPlan {
 public:
  explicit Plan(StoreContext& context) : context_(context) {}
  ~Plan() override { context_.drop_watch.End(); }

  const std::string& names() const override { return names_->names(); }
  const std::vector<git::ObjectId>& still_reached() const override { return still_reached_; }
  bool Contains(const git::ObjectId& id) const override { return names_->Contains(id); }

  Status Make(const DropRequest& request);
  Result<bool> StillHolds() override;

 private:
  Status CheckReadable(const std::vector<PackFile>& packs);
  Result<std::string> FindUnreachable(const GitPlace& place, const std::vector<PackFile>& packs,
                                      const DropRequest& request);
  enum class Wanted : std::uint8_t { kReached, kUnreached };
  Result<std::string> AskGit(const GitPlace& place, const std::vector<PackFile>& packs,
                             const DropRequest& request, Wanted wanted);
  Result<std::string> KeepThoseThatNeed(const NameSet& unreachable, const DropRequest& request);
  Result<std::deque<Link>> FindLinks(const std::string& objects, const NameSet& among,
                                     const DropRequest& request);
  Status LookAt(const std::vector<std::string>& packs);
  void Tell(const DropRequest& request, const std::string& line) const {
    if (request.on_step) {
      request.on_step(line);
    }
  }

  StoreContext& context_;
  DropWatch::Names names_ = std::make_shared<const NameSet>(context_.format);
  std::vector<git::ObjectId> still_reached_;
};

// What cannot be read would look as if nothing needed what it leads to.
Status Plan::CheckReadable(const std::vector<PackFile>& packs) {
  if (!QUORATE_TRY(context_.loose.List(1)).empty()) {
    return Error(Code::kCorruption, "a loose object could not be moved into a pack");
  }
  for (const std::string& name : QUORATE_TRY(context_.files.List(context_.packs()))) {
    const std::string stem = name.substr(0, name.find('.'));
    const bool gone = context_.files.Exists(context_.packs() + "/" + stem + std::string(kReplaced));
    if (name.ends_with(".idx") && !gone && !std::ranges::contains(packs, stem, &PackFile::name)) {
      return Error(Code::kCorruption, stem + " cannot be read");
    }
  }
  return Ok();
}

Status Plan::Make(const DropRequest& request) {
  const GitPlace place = QUORATE_TRY(context_.ForGit());
  const std::vector<PackFile> before = QUORATE_TRY(ListPacks(context_.files, context_.packs()));
  QUORATE_TRY(CheckReadable(before));
  std::string names = QUORATE_TRY(FindUnreachable(place, before, request));
  if (!request.named.empty()) {
    names = QUORATE_TRY(KeepThoseThatNeed(NameSet(context_.format, std::move(names)), request));
  }
  names_ = std::make_shared<const NameSet>(context_.format, std::move(names));
  context_.drop_watch.Begin(names_);
  // What came since `before`, but for what is in memory: that is written now.
  QUORATE_TRY(context_.flush.Run());
  std::set<std::string> known;
  for (const PackFile& pack : before) {
    known.insert(pack.name);
  }
  for (const PackFile& pack : QUORATE_TRY(ListPacks(context_.files, context_.packs()))) {
    if (!known.contains(pack.name)) {
      context_.drop_watch.OnPack(pack.name);
    }
  }
  return Ok();
}

// Of what is not dropped yet.
Result<std::string> Plan::FindUnreachable(const GitPlace& place, const std::vector<PackFile>& packs,
                                          const DropRequest& request) {
  if (!request.fork.tips.empty() && request.named.empty()) {
    const auto walk = [&](const std::vector<git::ObjectId>& tips) -> Result<NameSet> {
      const DropRequest of_tips{
          .references = tips, .cancelled = request.cancelled, .on_step = request.on_step};
      std::string names = QUORATE_TRY(AskGit(place, packs, of_tips, Wanted::kReached));
      names.shrink_to_fit();
      return NameSet(context_.format, std::move(names));
    };
    // Git also reads objects that are too large or too odd for the server, and meets any other error again.
    if (Result<std::string> names = FindUnneededInFork(context_, packs, request, walk);
        names || request.cancelled.stop_requested()) {
      return names;
    }
  }
  return AskGit(place, packs, request, Wanted::kUnreached);
}

Result<std::string> Plan::AskGit(const GitPlace& place, const std::vector<PackFile>& packs,
                                 const DropRequest& request, Wanted wanted) {
  QUORATE_TRY(context_.indexes.Verify());
  for (const std::string& index : IndexesOf(context_, packs)) {
    QUORATE_TRY(context_.damage.Reported(VerifyChecksum(context_.files, context_.format, index)));
  }
  const NameSet all(
      context_.format,
      NamesNotIn(
          context_.format,
          QUORATE_TRY(
              ObjectNames(context_.files, context_.format, IndexesOf(context_, packs)).ReadAll()),
          context_.dropped.Names()));
  Tell(request, fmt::format("looking for what reaches {} objects", all.count()));
  std::vector<bool> reached(all.count());
  std::string input;
  for (const git::ObjectId& tip : request.references) {
    const std::size_t number = all.Find(tip.raw());
    if (number == NameSet::kNone) {
      return Error(Code::kCorruption, "a reference names " + tip.ToHex() + ", which is missing");
    }
    reached[number] = true;
    input += tip.ToHex() + "\n";
  }
  for (const git::ObjectId& tip : request.tips) {
    if (const std::size_t number = all.Find(tip.raw()); number != NameSet::kNone) {
      reached[number] = true;
      input += tip.ToHex() + "\n";
    }
  }
  const auto take = [&](std::string_view line) -> Status {
    const auto id = git::ObjectId::FromHex(context_.format, line);
    if (!id) {
      return Error(Code::kInternal, "git rev-list said: " + Printable(line));
    }
    if (const std::size_t number = all.Find(id->raw()); number != NameSet::kNone) {
      reached[number] = true;
    }
    return Ok();
  };
  if (!input.empty()) {
    const auto walk = QUORATE_TRY(GitStep::Start(
        context_.children, place, request.cancelled,
        {"rev-list", "--objects", "--no-object-names", "--use-bitmap-index", "--stdin"},
        /*background=*/true));
    QUORATE_TRY(walk->Write(input));
    QUORATE_TRY(walk->FinishByLines(take));
  }
  for (const git::ObjectId& id : request.named) {
    const std::size_t number = all.Find(id.raw());
    if (number != NameSet::kNone && reached[number]) {
      still_reached_.push_back(id);
    }
  }
  std::string names;
  for (std::size_t i = 0; i < all.count(); ++i) {
    if (reached[i] == (wanted == Wanted::kReached)) {
      names += all.At(i);
    }
  }
  return names;
}

// An object stays only with everything that it refers to. So whatever leads to one that goes must go as well.
Result<std::string> Plan::KeepThoseThatNeed(const NameSet& unreachable,
                                            const DropRequest& request) {
  const Scratch scratch(context_);
  QUORATE_TRY(PackSelected({.root = context_.root,
                            .to = scratch.path(),
                            .format = context_.format,
                            .names = unreachable.names(),
                            .cancelled = request.cancelled},
                           context_.files, context_.children));
  const std::deque<Link> links = QUORATE_TRY(FindLinks(scratch.path(), unreachable, request));
  std::vector<bool> goes(unreachable.count());
  std::vector<Number> next;
  const auto add = [&](std::size_t number) {
    if (number != NameSet::kNone && !goes[number]) {
      goes[number] = true;
      next.push_back(static_cast<Number>(number));
    }
  };
  for (const git::ObjectId& id : request.named) {
    add(unreachable.Find(id.raw()));
  }
  while (!next.empty()) {
    const Number number = next.back();
    next.pop_back();
    for (auto at = std::ranges::lower_bound(links, std::pair(number, Number{0}));
         at != links.end() && at->first == number; ++at) {
      add(at->second);
    }
  }
  std::string names;
  for (std::size_t i = 0; i < unreachable.count(); ++i) {
    if (goes[i]) {
      names += unreachable.At(i);
    }
  }
  return names;
}

// Returns the links between these objects, sorted, and each once.
Result<std::deque<Link>> Plan::FindLinks(const std::string& objects, const NameSet& among,
                                         const DropRequest& request) {
  std::deque<Link> links;
  // The links of one object arrive together.
  std::vector<Number> last_source(among.count(), std::numeric_limits<Number>::max());
  const auto note = [&](const git::ObjectId& from, const git::ObjectId& to) {
    const std::size_t target = among.Find(to.raw());
    const std::size_t source = among.Find(from.raw());
    if (target != NameSet::kNone && source != NameSet::kNone && last_source[target] != source &&
        links.size() <= kLinksMax) {
      last_source[target] = static_cast<Number>(source);
      links.emplace_back(target, source);
    }
  };
  QUORATE_TRY(ForEachLinkIn({.git_dir = context_.git_dir(), .objects = objects}, context_.format,
                            context_.children, request.cancelled, note));
  if (links.size() > kLinksMax) {
    return Error(Code::kResourceExhausted,
                 fmt::format("the objects that no reference reaches have more than {} links to "
                             "each other; prune them first",
                             kLinksMax));
  }
  std::ranges::sort(links);
  return links;
}

Result<bool> Plan::StillHolds() {
  if (!context_.drop_watch.needed()) {
    if (const std::vector<std::string> packs = context_.drop_watch.TakePacks(); !packs.empty()) {
      QUORATE_TRY(LookAt(packs));
    }
  }
  return !context_.drop_watch.needed();
}

// Git reads all packs of a folder, so these get one of their own.
Status Plan::LookAt(const std::vector<std::string>& packs) {
  const Scratch scratch(context_);
  QUORATE_TRY(context_.files.CreateDirectories(scratch.path() + "/pack"));
  std::vector<std::string> indexes;
  for (const std::string& pack : packs) {
    for (const char* const suffix : {".pack", ".idx"}) {
      QUORATE_TRY(env::MakeHardLink(context_.packs() + "/" + pack + suffix,
                                    scratch.path() + "/pack/" + pack + suffix));
    }
    indexes.push_back(scratch.path() + "/pack/" + pack + ".idx");
  }
  const std::string brought =
      QUORATE_TRY(ObjectNames(context_.files, context_.format, std::move(indexes)).ReadAll());
  if (NamesNotIn(context_.format, brought, names()).size() != brought.size()) {
    context_.drop_watch.SetNeeded();
    return Ok();
  }
  return ForEachLinkIn({.git_dir = context_.git_dir(), .objects = scratch.path()}, context_.format,
                       context_.children, {},
                       [this](const git::ObjectId&, const git::ObjectId& to) {
                         if (names_->Contains(to)) {
                           context_.drop_watch.SetNeeded();
                         }
                       });
}

}  // namespace

Result<std::unique_ptr<DropPlan>> PlanDrop(StoreContext& context, const DropRequest& request) {
  auto plan = std::make_unique<Plan>(context);
  QUORATE_TRY(plan->Make(request));
  return std::unique_ptr<DropPlan>(std::move(plan));
}

}  // namespace quorate::objects::internal
