#include "service/import/local_source.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/history/revision.h"
#include "service/read/repository_reader.h"

namespace quorate::service {
namespace {

// The commits of `target` at which the history of `wants` enters it. If the walk is cut short, the pack is only larger.
Result<std::vector<git::ObjectId>> FindBorder(query::Repo& source, query::Repo& target,
                                              const std::vector<git::ObjectId>& wants) {
  constexpr std::size_t kCommitsMax = 1'000'000;
  std::set<git::ObjectId> seen;
  std::vector<git::ObjectId> left;
  std::vector<git::ObjectId> border;
  const auto meet = [&](const git::ObjectId& commit) -> Status {
    if (seen.insert(commit).second) {
      (QUORATE_TRY(target.FindInfo(commit)) ? border : left).push_back(commit);
    }
    return source.Step();
  };
  for (const git::ObjectId& want : wants) {
    const std::optional<git::ObjectId> commit =
        QUORATE_TRY(source.Peel(want, git::ObjectType::kCommit));
    QUORATE_TRY(commit ? meet(*commit) : Ok());
  }
  while (!left.empty() && seen.size() < kCommitsMax) {
    const git::CommitLinks links = QUORATE_TRY(source.ReadLinks(left.back()));
    left.pop_back();
    for (const git::ObjectId& parent : links.parents) {
      QUORATE_TRY(meet(parent));
    }
  }
  return border;
}

class LocalSource final : public ImportSource {
 public:
  explicit LocalSource(std::unique_ptr<RepositoryReader> reader) : reader_(std::move(reader)) {}

  Result<git::ObjectFormat> Format() override { return reader_->repo().format(); }

  Result<std::optional<git::ObjectId>> FindCommit(std::string_view revision) override {
    return query::ResolveAs(reader_->repo(), revision, git::ObjectType::kCommit);
  }

  Result<bool> HasBranches() override {
    bool found = false;
    QUORATE_TRY(query::UntilEnough(ForEachRef("refs/heads/", [&found](const query::Ref&) -> Status {
      found = true;
      return query::Enough();
    })));
    return found;
  }

  Status ForEachRef(const std::string& prefix, const query::Visit<query::Ref>& visit) override {
    return reader_->repo().host().ForEachRef(prefix, "", visit);
  }

  Result<std::string> HeadTarget() override { return reader_->repo().host().HeadTarget(); }

  Status SendPack(const std::vector<git::ObjectId>& wants, query::Repo& target,
                  const query::Sink& pack) override {
    query::Repo& source = reader_->repo();
    query::GitCommand command{.arguments = {"pack-objects", "--revs", "--thin", "--stdout",
                                            "--delta-base-offset", "--quiet"}};
    for (const git::ObjectId& want : wants) {
      // The process could still find a removed object.
      QUORATE_TRY(QUORATE_TRY(source.FindInfo(want)) ? Ok() : query::UnknownRevision(want.ToHex()));
      command.input += want.ToHex() + "\n";
    }
    command.input += "--not\n";
    for (const git::ObjectId& known : QUORATE_TRY(FindBorder(source, target, wants))) {
      command.input += known.ToHex() + "\n";
    }
    return source.RunGit(command, pack);
  }

 private:
  const std::unique_ptr<RepositoryReader> reader_;
};

}  // namespace

Result<std::unique_ptr<ImportSource>> OpenLocalSource(Worker& worker, const RequestContext& context,
                                                      RepositoryHandle repository) {
  std::unique_ptr<RepositoryReader> reader =
      QUORATE_TRY(RepositoryReader::Open(worker, context, std::move(repository)));
  return std::unique_ptr<ImportSource>(std::make_unique<LocalSource>(std::move(reader)));
}

}  // namespace quorate::service
