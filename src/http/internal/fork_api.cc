#include "http/internal/fork_api.h"

#include <optional>
#include <utility>

#include "http/internal/identity.h"
#include "http/internal/repository_settings.h"

namespace quorate::http {
namespace {

Result<std::string> ParseName(const std::string& body) {
  const Json json = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || json.size() != 1 || !json.contains("name") ||
      !json["name"].is_string()) {
    return Error(Code::kInvalidArgument, "the body must be {\"name\":\"NAME\"}, that of the fork");
  }
  return json["name"].get<std::string>();
}

// What a clone has: branches and tags, but for those that are hidden.
Status StageRefs(const txn::Snapshot& origin, RepositoryId origin_id, RepositoryId fork,
                 txn::Transaction& transaction) {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(origin, origin_id));
  Status staged = Ok();
  for (const std::string_view prefix : {"refs/heads/", "refs/tags/"}) {
    QUORATE_TRY(origin.ForEachRef(origin_id, prefix, [&](const txn::Ref& ref) {
      if (staged && !settings->hidden_from_fetches.Hides(ref.name)) {
        staged = transaction.StageRef({.repository = fork,
                                       .name = ref.name,
                                       .expected = txn::RefUpdate::Expectation{},
                                       .value = ref.value});
      }
      return staged.has_value();
    }));
  }
  return staged;
}

}  // namespace

Awaitable<void> ForkRepository(const Services& services, Exchange& exchange, std::string name) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  const Result<std::string> fork = ParseName(*body);
  if (!fork) {
    co_await SendJsonError(exchange, fork.error());
    co_return;
  }
  if (!services.deps.node.access().MayCreate(exchange.caller(), *fork)) {
    Refusal refusal =
        exchange.caller().user.empty()
            ? NeedsCredential()
            : Refusal{.status = 403, .message = exchange.actor() + " may not create " + *fork};
    co_await Refuse(exchange, Surface::kApi, std::move(refusal));
    co_return;
  }
  const Result<RepositoryHandle> origin = co_await FindRepository(services, name);
  if (!origin) {
    co_await SendJsonError(exchange, origin.error());
    co_return;
  }
  auto work = [&]() -> Status {
    return services.deps.node.Fork(
        {.from = name,
         .to = *fork,
         .actor = exchange.actor(),
         .stage_refs = [&origin](const txn::Snapshot& snapshot, const RepositoryHandle& made,
                                 txn::Transaction& transaction) {
           return StageRefs(snapshot, (*origin)->id(), made->id(), transaction);
         }});
  };
  const Status forked = co_await net::OnPool(services.deps.git, std::move(work));
  if (!forked) {
    co_await SendJsonError(exchange, forked.error());
    co_return;
  }
  const Json json = {{"name", *fork}, {"from", name}};
  co_await SendJson(exchange, 201, json);
}

}  // namespace quorate::http
