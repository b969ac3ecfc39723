// The service layer on a real node, and a client in memory. Nothing here has a socket.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "hooks/scripts.h"
#include "net/context_life.h"
#include "service/channel.h"
#include "service/layer.h"
#include "service/push/push_session.h"
#include "service/testing/memory_client.h"

namespace quorate::service {

// Ann is an administrator. Bob may read "team/tool", which exists and is empty.
class ServiceTest : public ::testing::Test {
 public:
  ~ServiceTest() override {
    layer_.reset();
    pool_.Stop();
  }

 protected:
  ServiceTest() {
    QUORATE_CHECK(world_.Open().has_value());
    const std::string views = world_.node->views_directory();
    scripts_.emplace(
        hooks::ScriptOptions{.directory = views + "/scripts",
                             .path_variable = "/usr/bin:/bin",
                             .time_max = std::chrono::minutes(1)},
        hooks::Scripts::Deps{.files = world_.files, .children = world_.children, .pool = pool_});
    ServiceOptions options;
    options.views_directory = views;
    layer_ = ServiceLayer::Open(options, {.node = *world_.node,
                                          .git = pool_,
                                          .cache = pool_,
                                          .commands = pool_,
                                          .timers = world_.timers,
                                          .children = world_.children,
                                          .files = world_.files,
                                          .clock = world_.clock,
                                          .logger = world_.logger,
                                          .metrics = world_.metrics,
                                          .scripts = &*scripts_})
                 .value();
    repository_ = world_.Create("team/tool").value();
    access::AccessChanges changes = world_.node->metadata().ChangeAccess("test");
    QUORATE_CHECK(
        changes.CreateUser({.name = "ann", .administrator = true, .token = "t"}).has_value());
    QUORATE_CHECK(changes.CreateUser({.name = "bob"}).has_value());
    QUORATE_CHECK(changes.Grant("bob", "team/tool", access::Level::kRead).has_value());
  }

  const Services& services() const { return layer_->services(); }

  template <class T>
  T Run(Awaitable<T> work) {
    return runner_.Run(std::move(work));
  }

  static git::SmallPush Commit(const std::string& text,
                               const std::vector<git::ObjectId>& parents = {}) {
    return git::MakeSmallPush(git::ObjectFormat::kSha1, text, parents);
  }
  PushOutcome Push(const RequestContext& context, const std::string& ref, const git::SmallPush& to,
                   const git::SmallPush* from = nullptr) {
    git::PushRequest request;
    request.commands.push_back(
        {.old_id = from != nullptr ? from->commit : git::ObjectId::Zero(git::ObjectFormat::kSha1),
         .new_id = to.commit,
         .ref = ref});
    MemoryChannel client(to.pack);
    return Run(RunPush(services(), context, {.name = "team/tool", .repository = repository_},
                       std::move(request), client, client));
  }
  // "ok", or why the only command was refused.
  static std::string Verdict(const PushOutcome& outcome) {
    if (!outcome.report) {
      return outcome.report.error().message();
    }
    const std::string& refusal = outcome.report->commands.at(0).refusal;
    return refusal.empty() ? "ok" : refusal;
  }

  const RequestContext ann_{.caller = {.user = "ann"}, .actor = "ann"};
  const RequestContext bob_{.caller = {.user = "bob"}, .actor = "bob"};
  const RequestContext anonymous_{.actor = "192.0.2.1"};
  const env::TemporaryFolder folder_;
  cluster::World world_{folder_.path() + "/data", cluster::LogMode::kLocal};
  env::ThreadPool pool_{{.name = "git", .threads = 3}};
  std::optional<hooks::Scripts> scripts_;
  std::unique_ptr<ServiceLayer> layer_;
  RepositoryHandle repository_;

 private:
  CoroutineRunner runner_;
};

}  // namespace quorate::service
