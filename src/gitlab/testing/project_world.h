// ProjectTest: a GitLabTest with a repository of real Git, from which it fills the project on the node.
#pragma once

#include <fmt/format.h>

#include <map>
#include <string>

#include "git/testing/git_repo.h"
#include "gitlab/testing/gitlab_world.h"

namespace quorate::gitlab {

class ProjectTest : public GitLabTest {
 protected:
  explicit ProjectTest(git::ObjectFormat format = git::ObjectFormat::kSha1) : git_(format) {
    git_.Output({"symbolic-ref", "HEAD", "refs/heads/main"});
  }

  // Commits to a branch of `git_`, and returns the id. An empty content deletes the file.
  std::string Commit(const std::string& branch, const std::string& message,
                     const std::map<std::string, std::string>& files) {
    std::string& tip = tips_[branch];
    std::string script = fmt::format(
        "commit refs/heads/{}\nmark :1\ncommitter Ann <ann@example.org> {} +0000\ndata {}\n{}\n{}",
        branch, ++seconds_, message.size(), message, tip.empty() ? "" : "from " + tip + "\n");
    for (const auto& [path, content] : files) {
      script += content.empty()
                    ? fmt::format("D {}\n", path)
                    : fmt::format("M 644 inline {}\ndata {}\n{}\n", path, content.size(), content);
    }
    tip = git_.Output({"fast-import", "--quiet", "--force"}, script + "\nget-mark :1\n");
    return tip;
  }

  // Replaces the project with a copy of `git_`.
  void Load() {
    Call("RepositoryService/RemoveRepository", About<gitaly::RemoveRepositoryRequest>());
    auto request = About<gitaly::CreateRepositoryFromBundleRequest>();
    request.set_data(git_.Run({"bundle", "create", "--quiet", "-", "--all"}).out);
    ASSERT_EQ(Call("RepositoryService/CreateRepositoryFromBundle", request).verdict(), "OK");
  }

  template <class Message>
  static Message ByAnn() {
    auto request = About<Message>();
    request.mutable_user()->set_gl_id("user-1");
    request.mutable_user()->set_name("Ann");
    request.mutable_user()->set_email("ann@example.org");
    return request;
  }

  git::GitRepo git_;
  std::map<std::string, std::string> tips_;  // The parent of each branch's next commit.
  int seconds_ = 1'700'000'000;
};

}  // namespace quorate::gitlab
