#include "query/testing/test_repo.h"

#include <fstream>
#include <utility>

#include "env/posix/file_system.h"

namespace quorate::query {

Strings LinesIn(std::string_view text) {
  Strings lines;
  while (!text.empty()) {
    lines.emplace_back(TakeLine(text));
  }
  return lines;
}

std::string CommitOfFiles(const std::map<std::string, std::string>& files) {
  std::string stream = "commit refs/heads/main\ncommitter C <c@example.com> 1 +0000\ndata 0\n";
  for (const auto& [path, content] : files) {
    stream += "M 100644 inline " + path + "\ndata " + std::to_string(content.size()) + "\n";
    stream += content + "\n";
  }
  return stream;
}

TestRepo::TestRepo(std::string_view stream, git::ObjectFormat format)
    : git_(format), repo_(format, *this, *this, caches_) {
  git_.Output({"-c", "core.fsync=none", "-c", "fastimport.unpackLimit=0", "fast-import", "--quiet"},
              stream);
  git_.Output({"symbolic-ref", "HEAD", "refs/heads/main"});
  Load();
}

void TestRepo::Load() {
  const auto take_id = [this](std::string_view& line) {
    return ObjectId::FromHex(repo_.format(), TakeLine(line, ' '));
  };
  const std::string all = git_.Run({"cat-file", "--batch-all-objects", "--batch"}).out;
  for (std::string_view rest = all; !rest.empty();) {
    std::string_view head = TakeLine(rest);
    git::Object& object = objects_[take_id(head).value()];
    object.type = git::ParseTypeName(TakeLine(head, ' ')).value();
    object.content = rest.substr(0, std::stoul(std::string(head)));
    rest.remove_prefix(object.content.size() + 1);
  }
  for (const std::string& line : LinesIn(git_.Output({"show-ref", "--dereference"}))) {
    std::string_view name = line;
    const ObjectId id = take_id(name).value();
    if (name.ends_with("^{}")) {
      refs_.at(std::string(TakeLine(name, '^'))).peeled = id;
    } else {
      refs_.emplace(name, Ref{.name = std::string(name), .id = id});
    }
  }
}

void TestRepo::WriteGraph(const std::string& revision, Strings options) {
  options.insert(options.begin(),
                 {"-c", "core.fsync=none", "commit-graph", "write", "--stdin-commits"});
  git_.Output(std::move(options), git_.Output({"rev-parse", revision}) + "\n");
  env::PosixFileSystem disk;
  const std::string folder = git_.objects() + "/info/commit-graphs/";
  git::CommitGraph& graph = graph_.emplace(repo_.format());
  for (const std::string& hash : LinesIn(disk.ReadFile(folder + "commit-graph-chain").value())) {
    graph_files_.push_back(disk.ReadFile(folder + "graph-" + hash + ".graph").value());
    QUORATE_CHECK(graph.Add(graph_files_.back()));
  }
}

void TestRepo::Inherit(const std::string& branch, int lookups) {
  inherited_ = Branch(branch);
  lookups_left_ = lookups;
  refs_.erase("refs/heads/" + branch);
}

void TestRepo::CountLookup() {
  if (inherited_ && --lookups_left_ == 0) {
    objects_.erase(*inherited_);
    inherited_.reset();
  }
}

Result<std::optional<Ref>> TestRepo::FindRef(std::string_view name) {
  const auto found = refs_.find(name == "HEAD" ? "refs/heads/main" : name);
  return found == refs_.end() ? std::nullopt : std::optional(found->second);
}

Status TestRepo::ForEachRef(std::string_view prefix, std::string_view first,
                            const Visit<Ref>& visit) {
  for (const auto& [name, ref] : refs_) {
    QUORATE_TRY(name.starts_with(prefix) && name >= first ? visit(ref) : Ok());
  }
  return Ok();
}

Result<GitOutcome> TestRepo::RunGit(const GitCommand& command, const Sink& output) {
  QUORATE_CHECK(command.environment.empty() && command.then.empty() && !command.feed);
  processes_ += 1;
  for (auto& [id, is_known] : written_) {
    if (!std::exchange(is_known, true)) {
      git_.WriteLiterally(objects_.at(id).type, objects_.at(id).content);
    }
  }
  const std::string attributes = git_.path() + "/attributes";
  std::ofstream(attributes) << command.attributes;
  Strings arguments = {"-c", "core.attributesFile=" + attributes};
  arguments.insert(arguments.end(), command.arguments.begin(), command.arguments.end());
  if (!command.file.empty()) {
    std::ofstream(arguments.emplace_back(git_.path() + "/file")) << command.file;
  }
  git::GitOutcome outcome = git_.Run(std::move(arguments), command.input);
  QUORATE_TRY(output(outcome.out));
  return GitOutcome{.status = outcome.status, .errors = std::move(outcome.err)};
}

Result<ObjectId> TestRepo::Write(ObjectType type, std::string content) {
  const ObjectId id = QUORATE_TRY(git::HashObject(repo_.format(), type, content));
  if (objects_.emplace(id, git::Object{type, std::move(content)}).second) {
    written_.emplace(id, false);
  }
  return id;
}

Status TestRepo::ForEachId(const ObjectId& first, std::size_t bytes, const VisitId& visit) {
  std::vector<ObjectId> ids;  // A visit may remove an inherited object.
  for (const auto& [id, object] : objects_) {
    if (id >= first && id.raw().starts_with(first.raw().substr(0, bytes))) {
      ids.push_back(id);
    }
  }
  for (const ObjectId& id : ids) {
    QUORATE_TRY(visit(id));
  }
  return Ok();
}

}  // namespace quorate::query
