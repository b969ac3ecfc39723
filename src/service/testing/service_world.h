// The service layer on a real node, and a client in memory. Nothing here has a socket.
#pragma once

#include <gtest/gtest.h>

#include <boost/asio/executor_work_guard.hpp>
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

namespace quorate::service {

// Sends its request in small pieces, and keeps the answer.
class MemoryChannel final : public Channel, public ProgressSink {
 public:
  explicit MemoryChannel(std::string request) : request_(std::move(request)) {}

  Awaitable<Result<std::string_view>> Read() override {
    const std::string_view piece = std::string_view(request_).substr(read_, 7);
    read_ += piece.size();
    co_return piece;
  }
  void StopReading() override {}
  std::unique_ptr<net::GoneWatch> WatchGone(std::function<void()> /*on_gone*/) override {
    return nullptr;
  }
  net::Client& client() override { return client_; }
  Awaitable<Status> Write(std::string_view piece) override {
    answer_ = answer_.value_or("").append(piece);
    co_return Ok();
  }
  Awaitable<Status> Finish(std::string_view piece) override { return Write(piece); }
  bool started() const override { return answer_.has_value(); }

  void OnNamed(std::string_view /*transaction*/) override {}
  std::chrono::milliseconds period() const override { return std::chrono::seconds(1); }
  Awaitable<Status> Tick(std::string_view /*progress*/) override { co_return Ok(); }

  std::string answer() const { return answer_.value_or(""); }

 private:
  const std::string request_;
  std::size_t read_ = 0;
  std::optional<std::string> answer_;
  net::Client client_{[] {}};
};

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
    access::AccessChanges changes = world_.node->ChangeAccess("test");
    QUORATE_CHECK(
        changes.CreateUser({.name = "ann", .administrator = true, .token = "t"}).has_value());
    QUORATE_CHECK(changes.CreateUser({.name = "bob"}).has_value());
    QUORATE_CHECK(changes.Grant("bob", "team/tool", access::Level::kRead).has_value());
  }

  const Services& services() const { return layer_->services(); }

  template <class T>
  T Run(Awaitable<T> work) {
    std::optional<T> result;
    auto busy = asio::make_work_guard(*context_);
    asio::co_spawn(*context_, Keep(std::move(work), result),
                   [&busy](const std::exception_ptr&) { busy.reset(); });
    context_->restart();
    context_->run();
    return std::move(result).value();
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
  template <class T>
  static Awaitable<void> Keep(Awaitable<T> work, std::optional<T>& result) {
    result.emplace(co_await std::move(work));
  }

  const std::shared_ptr<asio::io_context> context_ = net::ContextLife::MakeContext();
};

}  // namespace quorate::service
